/**
 * A request with the value `true` in this header comes from a caller that tries other members, too. A member that has had no
 * leader for an election timeout ends such a call at once, instead of at its deadline.
 */
export const failoverHeader = "rstore-failover";

/** The operator sets this variable in the container that restores or recovers data. It then starts the replicas itself. */
export const STARTED_BY_OPERATOR = "RSTORE_STARTED_BY_OPERATOR";

/** The time that a client which is being closed waits for the answers to its last requests. */
export const farewellMaxMs = 1_000;

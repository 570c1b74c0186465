/** The maximum delay of setTimeout. With a longer delay it fires immediately. */
export const timerMaxMs = 2 ** 31 - 1;

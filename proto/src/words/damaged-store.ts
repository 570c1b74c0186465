/** The subject of the error with which a damaged member refuses a backup. Only another member can help. */
export const DAMAGED_STORE = "damaged_store";

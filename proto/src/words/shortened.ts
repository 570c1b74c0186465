/** Cuts a longer text after `maxLength` UTF-16 code units and adds an ellipsis. Never splits a surrogate pair. */
export function shortened(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  return `${text.slice(0, maxLength).replace(/\p{Surrogate}$/u, "")}…`;
}

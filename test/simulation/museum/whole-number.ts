import { InvalidArgumentError } from "commander";

/** Parses the value of an option. */
export function wholeNumber(text: string): number {
  if (!/^[1-9]\d{0,8}$/.test(text)) throw new InvalidArgumentError("use a whole number above 0");
  return Number(text);
}

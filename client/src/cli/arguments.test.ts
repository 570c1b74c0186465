import { expect, test } from "vitest";
import { durationMsFrom, leaseFrom, longDurationMsFrom } from "./arguments.ts";

test("a duration is in milliseconds, seconds, minutes, hours or days, and in seconds without a unit", () => {
  const texts = ["300ms", "1.5", "5s", "2m", "2h", "1d"];
  expect(texts.map(durationMsFrom)).toEqual([300, 1_500, 5_000, 120_000, 7_200_000, 86_400_000]);
  for (const text of ["", "0", "-1s", "5 s", "1w", "h"])
    expect(() => durationMsFrom(text)).toThrow("duration");
});

test("the time for which backups are kept needs a unit", () => {
  expect(longDurationMsFrom("30d")).toBe(2_592_000_000);
  for (const text of ["30", "0d", "300ms", "1.5d"]) expect(() => longDurationMsFrom(text)).toThrow("30d");
});

test("the error for a duration in months says that m means minutes", () => {
  expect(() => longDurationMsFrom("6M")).toThrow("m (minutes)");
});

test("the error for a decimal lease id, as programs print it, names the hexadecimal one", () => {
  expect(() => leaseFrom("1840163079378916221")).toThrow("In hexadecimal, this number is 19899292332b537d.");
  for (const text of ["0", "18446744073709551616", "19899292332b537d0"])
    expect(() => leaseFrom(text)).toThrow(/hexadecimal digits\.$/);
});

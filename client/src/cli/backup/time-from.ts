import { InvalidArgumentError } from "commander";

/** The time of day and its zone. Git writes the year between them. Other names of zones, such as CST, have several meanings. */
const CLOCK =
  /\d\d?:\d\d[\d:.]* *(?:[AP]M *)?(?<year> \d{4} )?(?:(?:UTC|GMT)? ?[+-]\d\d:?\d\d|Z|UTC|GMT)(?= |$)/i;

const MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/** Parses a time with its zone, as common programs write it. Returns milliseconds since 1970. */
export function timeFrom(given: string): number {
  const text = given
    // ISO 8601 allows a comma before the fraction. `date -Ins` writes one, and the API server of Kubernetes accepts it.
    .replace(/(?<=:\d\d),(?=\d)/, ".")
    // It also allows an offset without minutes, which PostgreSQL writes.
    .replace(/:[\d.]+ ?[+-]\d\d$/, "$&:00")
    // Go writes the name of the zone after its offset.
    .replace(/(?<=[+-]\d{4}) [A-Z]+$/, "");
  const timeMs = Date.parse(text);
  if (Number.isNaN(timeMs) || !CLOCK.test(text) || !isClearDate(text.replace(CLOCK, "$<year>").trim())) {
    throw new InvalidArgumentError("Give a time with its zone, such as 2026-05-04T10:00:00Z.");
  }
  return timeMs;
}

/**
 * Date.parse takes 30 February for 2 March, and 04.05.2026 for 5 April. So a date has to exist, and to begin with its
 * year or to name its month.
 */
function isClearDate(date: string): boolean {
  const iso = /^(?:[a-z]{3} )?(\d{4})[-/](\d\d)[-/](\d\d)T?$/i.exec(date);
  if (iso !== null) return dayExists(Number(iso[1]), Number(iso[2]), Number(iso[3]));
  const month = MONTHS.findIndex((name) => date.toLowerCase().includes(name)) + 1;
  const [day, year, other] = (date.match(/\d+/g) ?? []).sort((a, b) => a.length - b.length);
  return (
    month > 0 && year?.length === 4 && other === undefined && dayExists(Number(year), month, Number(day))
  );
}

function dayExists(year: number, month: number, day: number): boolean {
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day;
}

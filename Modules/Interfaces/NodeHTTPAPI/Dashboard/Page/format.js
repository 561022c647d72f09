// Numbers, times and lists as text. A figure that is not known is shown as a dash.

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const compact = new Intl.NumberFormat("en", { maximumSignificantDigits: 3, notation: "compact" });
const conjunction = new Intl.ListFormat("en-GB");
const orDash = (format) => (value) => (Number.isFinite(value) ? format(value) : "–");

export const number = orDash(whole.format);
export const roughly = orDash((value) => (value < 100_000 ? whole : compact).format(value));
export const rate = orDash((value) => `${compact.format(Math.round(value * 10) / 10)}/s`);
export const count = (value, noun) => `${number(value)} ${noun}${value === 1 ? "" : "s"}`;

export const bytes = orDash((value) => {
  const units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), units.length - 1);
  return `${short.format(value / 1024 ** power)} ${units[power]}`;
});

export const latency = orDash((microseconds) => {
  if (microseconds < 1000) return `${number(microseconds)} µs`;
  return microseconds < 1e6 ? `${short.format(microseconds / 1000)} ms` : `${short.format(microseconds / 1e6)} s`;
});

export const duration = orDash((seconds) => {
  if (seconds < 90) return `${Math.ceil(seconds)} s`;
  if (seconds < 90 * 60) return `${Math.round(seconds / 60)} min`;
  return seconds < 48 * 3600 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} days`;
});

export const clock = (time) => new Date(time).toLocaleTimeString("en-GB");
export const date = (time) => new Date(time).toLocaleString("en-GB", { dateStyle: "medium", timeStyle: "medium" });

/** Lists at most five items, and counts the rest. */
export function list(items) {
  return conjunction.format(items.length > 5 ? [...items.slice(0, 4), `${items.length - 4} others`] : items);
}

/** Lists names, followed by the form of a verb that agrees with them. */
export const subject = (names, singular, plural) => `${list(names)} ${names.length === 1 ? singular : plural}`;

export const shortened = (text, length) => (text.length > length ? `${text.slice(0, length - 1)}…` : text);

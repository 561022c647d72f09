// @ts-check
// Keys and values are arrays of bytes. This file converts them to text and to links, and back.

export const toBytes = (text) => new TextEncoder().encode(text);
export const toBase64 = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
export const fromBase64 = (text) => Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
export const hexadecimal = (byte) => byte.toString(16).padStart(2, "0");

/** Returns bytes as text, or null if they are not UTF-8, or have control characters. A byte order mark is kept. */
export function toText(bytes) {
  try {
    const text = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
    return /[\0-\x08\x0e-\x1f]/.test(text) ? null : text;
  } catch {
    return null;
  }
}

/** Percent-encodes all bytes but those that are safe in any part of a URL. */
export function percentEncoded(bytes) {
  return Array.from(bytes, (byte) => String.fromCharCode(byte).replace(/[^\w.~-]/, `%${hexadecimal(byte)}`)).join("");
}

export function percentDecoded(text) {
  // The captured digits are at the odd indices.
  const parts = text.split(/%([0-9a-f]{2})/i);
  return Uint8Array.from(parts.flatMap((part, index) => (index % 2 ? parseInt(part, 16) : [...toBytes(part)])));
}

/** What a reader cannot see or tell from a plain space, and what changes the order of the text around it. */
const illegible = /^ | $|(?! )[\p{Cc}\p{Cf}\p{Z}\p{Default_Ignorable_Code_Point}]/u;

/** Returns the `name` of a key as one would read and type it in a single line, and the `encoding` of that. */
export function spelling(key) {
  const text = toText(key);
  const isLegible = text !== null && !illegible.test(text);
  return isLegible ? { name: text, encoding: "text" } : { name: percentEncoded(key), encoding: "percent" };
}

/** Returns the bytes that `spelling` has turned into a name. */
export const typed = (name, encoding) => (encoding === "percent" ? percentDecoded(name) : toBytes(name));

/** Returns a number below, at or above zero, as `a` is before, equal to or after `b` in the order of keys. */
export function compare(a, b) {
  const index = a.findIndex((byte, at) => byte !== b[at]);
  return index < 0 || index >= b.length ? a.length - b.length : a[index] - b[index];
}

/** Returns the fragment of the page's URL that shows a key, a page of the keys with a prefix, or both. */
export function linkTo({ key = null, prefix = null, reverse = false, after = null }) {
  const part = (lead, bytes) => (bytes ? lead + percentEncoded(bytes).replaceAll("%2f", "/") : "");
  const listing = prefix ? `${part("?prefix=", prefix)}${reverse ? "&reverse" : ""}${part("&after=", after)}` : "";
  return `#keys${part("/", key)}${listing}`;
}

/** Returns what `linkTo` was given for the page's URL, or null if that names another view. */
export function place() {
  const match = location.hash.match(/^#keys(?:\/(.*?))??(?:\?prefix=(.*?)(&reverse)?(?:&after=(.+))?)?$/);
  if (!match) return null;
  const [key, prefix, after] = [match[1] || undefined, match[2], match[4]].map((text) =>
    text === undefined ? null : percentDecoded(text));
  return { key, prefix, reverse: Boolean(match[3]), after };
}

/** Changes some parts of the `place`. The views hear of it at once, and also if the URL stays the same. */
export function go(parts) {
  const link = linkTo({ ...place(), ...parts });
  if (location.hash !== link) history.pushState(null, "", link);
  dispatchEvent(new HashChangeEvent("hashchange"));
}

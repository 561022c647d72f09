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

export const isAtomic = (db) => db.startsWith("atomic-");

/** The parts of a link that name a page of a collection, as they are for the first one. */
export const firstPage = { at: null, member: null, backwards: false };

/**
 * Returns the fragment of the page's URL that shows a key, a page of the keys with a prefix, or both. A page of keys
 * begins `after` a name, or at a `cursor` of the node. A page of a collection begins `at` a cursor, or at a `member`.
 */
export function linkTo(parts) {
  const { db = "0", key, prefix, folders, reverse, after, cursor, at, member, backwards } = parts;
  const encoded = (bytes) => percentEncoded(bytes).replaceAll("%2f", "/").replaceAll("%3a", ":");
  const parameter = ([name, value]) =>
    value === true ? name : `${name}=${encoded(typeof value === "string" ? toBytes(value) : value)}`;
  const query = Object.entries({
    db: db !== "0" && db,
    ...(prefix && { prefix, folders, reverse, after, cursor }),
    ...(key && { at, member, backwards }),
  }).filter(([, value]) => value).map(parameter).join("&");
  return `#keys${key ? `/${encoded(key)}` : ""}${query && `?${query}`}`;
}

/** Returns what `linkTo` was given for the page's URL, or null if that names another view. */
export function place() {
  const [isShown, name, query = ""] =
    location.hash.match(/^#keys(?:\/(.*?))??(?:\?((?:(?:db|prefix|at|member)=|backwards).*))?$/) ?? [];
  if (!isShown) return null;
  const pairs = query.split(/&(?=(?:db|prefix|after|cursor|at|member)=|(?:folders|reverse|backwards)(?:&|$))/);
  const given = Object.fromEntries(pairs.map((pair) => pair.split(/=(.*)/)));
  const bytes = (text) => (text === undefined ? null : percentDecoded(text));
  const text = (part) => (part ? toText(percentDecoded(part)) : null);
  const db = text(given.db) ?? "0";
  return {
    // Only the atomic port has a key with an empty name.
    db, key: name || isAtomic(db) ? bytes(name) : null,
    prefix: bytes(given.prefix), folders: "folders" in given, reverse: "reverse" in given,
    after: bytes(given.after || undefined), cursor: text(given.cursor),
    at: text(given.at), member: bytes(given.member), backwards: "backwards" in given,
  };
}

/** Changes some parts of the `place`. The views hear of it at once, and also if the URL stays the same. */
export function go(parts) {
  const link = linkTo({ ...place(), ...parts });
  if (location.hash !== link) history.pushState(null, "", link);
  dispatchEvent(new HashChangeEvent("hashchange"));
}

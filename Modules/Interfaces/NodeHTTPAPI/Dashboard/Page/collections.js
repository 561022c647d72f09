// @ts-check
// The types of Redis, and the collections of the shared port, each of which is one value of JSON.

import { compare, fromBase64, toBase64, toBytes } from "./bytes.js";
import * as format from "./format.js";

/** For each type: its name, what it counts, the columns of a row, and what one can `seek` in it. */
export const kinds = {
  hash: { name: "hash", units: ["field"], columns: ["Field", "Value"], seek: "Field" },
  list: { name: "list", units: ["element"], columns: ["Element"], seek: "Index", position: "Index" },
  set: { name: "set", units: ["member"], columns: ["Member"], seek: "Member" },
  zset: { name: "sorted set", units: ["member"], columns: ["Member", "Score"], seek: "Member", position: "Rank" },
  stream: { name: "stream", units: ["entry", "entries"], columns: ["ID"], seek: "ID" },
};

export const pageLength = 50;
const binaryPrefix = "base64url:";

export const typeName = (type) => kinds[type]?.name ?? type;

export function sizeText({ type, size }) {
  if (!kinds[type]) return format.bytes(size);
  const [one, many = `${one}s`] = kinds[type].units;
  return `${format.number(size)} ${size === 1 ? one : many}`;
}

export const headline = (value) => `is a ${typeName(value.type)} of ${sizeText(value)}`;

/** Returns the `type`, the `size` and the `rows` of a stored value, or null unless it is a well-formed collection. */
export function collectionIn({ value, contentType }) {
  const [, type] = contentType.match(/^application\/vnd\.toystore\.redis-(hash|list|set|zset)\.v1\+json($|[; ])/) ?? [];
  if (!type) return null;
  try {
    const rows = rowsOf(new TextDecoder().decode(value), type);
    return { type, size: rows.length, rows };
  } catch {
    return null;
  }
}

function rowsOf(json, type) {
  const width = kinds[type].columns.length;
  if (Array.isArray(JSON.parse(json)) !== (width === 1)) throw new SyntaxError(`not a ${type}`);
  // A parsed object would put the fields first whose names are numbers.
  const strings = (json.match(/"[^"\\]*(?:\\.[^"\\]*)*"|[-\d][\w.+-]*/g) ?? []).map(bytesOf);
  const all = Array.from({ length: strings.length / width }, (_, row) => strings.slice(row * width, (row + 1) * width));
  if (type === "list") return all;
  const rows = [...new Map(all.map((row) => [toBase64(row[0]), row])).values()];
  const score = (row) => Number(String.fromCharCode(...row[1]).replace(/inf\w*/i, "Infinity"));
  return type === "zset" ? rows.sort((a, b) => score(a) - score(b) || compare(a[0], b[0])) : rows;
}

function bytesOf(token) {
  const text = token.startsWith('"') ? JSON.parse(token) : token;
  if (!text.startsWith(binaryPrefix)) return toBytes(text);
  return fromBase64(text.slice(binaryPrefix.length).replaceAll("-", "+").replaceAll("_", "/"));
}

/** Returns a page of such a collection, in the form that the node has for those of the atomic port. */
export function pageOf({ type, size, rows }, { at, member, backwards }) {
  let index = /^\d+$/.test(at) ? Number(at) : backwards ? size - 1 : 0;
  if (member) {
    index = rows.findIndex(([name]) => compare(name, member) === 0);
    if (index < 0 || type !== "zset") return { type, size, rows: index < 0 ? [] : [rows[index]] };
  }
  if (backwards) index = Math.min(index, size - 1);
  const next = backwards ? index - pageLength : index + pageLength;
  const part = backwards ? rows.slice(Math.max(next + 1, 0), index + 1).reverse() : rows.slice(index, next);
  return { type, size, index, rows: part, next: next >= 0 && next < size ? String(next) : null };
}

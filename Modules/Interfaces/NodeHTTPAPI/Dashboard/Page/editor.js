// @ts-check
// The fields of a write. A browser changes what it shows in a field: line ends, for one, and it cannot show all bytes.
// So a field that the operator has not changed stands for what was read, and not for what it shows.

import { toBytes, toText } from "./bytes.js";
import { fieldsOf } from "./dom.js";

const fields = fieldsOf("editor");

/** What the editor was filled with, and what its fields showed then. */
let offered = null;
let shown = null;
let isMerged = false;

const isEdited = (name) => fields[name].value !== shown[name];

/** Returns whether `offer` would discard something that the operator has done. */
export const hasEdits = () => isMerged || fields.sibling.checked || Object.keys(shown).some(isEdited);

/** Returns what a put needs to write a value again exactly as it was read. */
export const unchanged = ({ value, contentType, storedContentType, expires }) =>
  ({ value, contentType: storedContentType ?? contentType, expires });

/** Offers a single value as it is. Of siblings, offers the newest one's type and the last expiry, but no value. */
export function offer(values) {
  fill(values, values.length === 1 ? values[0].value : null);
}

/** Offers other values, and keeps what the operator has typed. */
export function offerKeepingEdits(values) {
  const edits = Object.keys(shown).filter(isEdited).map((name) => [name, fields[name].value]);
  if (isMerged) edits.push(["value", fields.value.value]);
  const isSibling = fields.sibling.checked;
  offer(values);
  for (const [name, text] of edits) fields[name].value = text;
  fields.sibling.checked = isSibling;
}

/** Offers siblings that are text, one below the other. */
export function offerTogether(values) {
  fill(values, toBytes(values.map(({ value }) => toText(value)).join("\n")));
  isMerged = true;
}

function fill(values, value) {
  const [newest = { contentType: "text/plain" }] = values;
  const [longest = {}] = values.toSorted((a, b) => (b.secondsLeft ?? Infinity) - (a.secondsLeft ?? Infinity));
  const text = value ? toText(value) : "";
  offered = { ...unchanged(newest), value, expires: longest.expires };
  fields.value.value = text ?? "";
  fields.value.placeholder = text === null ? "The value is not text. It stays as it is unless you type another." : "";
  // A careless click must not replace siblings with nothing.
  fields.value.required = values.length > 1 && value === null;
  fields.type.value = newest.contentType;
  fields.ttl.value = longest.secondsLeft ?? "";
  fields.sibling.checked = false;
  isMerged = false;
  shown = { value: fields.value.value, type: fields.type.value, ttl: fields.ttl.value };
}

/** Returns the content of the put that the fields describe. */
export function content() {
  const original = offered.value ?? new Uint8Array();
  return {
    value: isEdited("value") ? toBytes(withLineEnds(fields.value.value, toText(original) ?? "")) : original,
    contentType: isEdited("type") ? fields.type.value : offered.contentType,
    ...(isEdited("ttl") ? { ttl: fields.ttl.valueAsNumber || undefined } : { expires: offered.expires }),
  };
}

/** Gives the lines of an edited text the ends that they had in the original. A new line ends like the one before. */
function withLineEnds(edited, original) {
  const [old, ends] = [original.split(/\r\n|\r|\n/), original.match(/\r\n|\r|\n/g) ?? []];
  const lines = edited.split("\n");
  // The lines before the first edit and after the last one are known by their places, the others by their texts.
  const most = Math.min(old.length, lines.length);
  let [head, tail] = [0, 0];
  while (head < most && old[head] === lines[head]) head += 1;
  while (head + tail < most && old.at(-1 - tail) === lines.at(-1 - tail)) tail += 1;
  const places = new Map();
  for (let place = old.length - tail - 1; place >= head; place -= 1) {
    if (!places.has(old[place])) places.set(old[place], []);
    places.get(old[place]).push(place);
  }
  let end = ends[0] ?? "\n";
  let next = 0;
  return lines.map((line, index) => {
    let place = index;
    if (index >= lines.length - tail) place += old.length - lines.length;
    else if (index >= head && old.length !== lines.length) place = places.get(line)?.pop() ?? next;
    next = place + 1;
    const isNew = index < lines.length - tail && place >= old.length - tail;
    if (!isNew) end = ends[place] ?? end;
    return index === lines.length - 1 ? line : line + end;
  }).join("");
}

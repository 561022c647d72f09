// @ts-check
// The lines of the list of keys: a key with its type, size and expiry, or a folder. Also the path above them.

import { fromBase64, linkTo, spelling } from "./bytes.js";
import { collectionIn, sizeText, typeName } from "./collections.js";
import { html, render } from "./dom.js";
import * as format from "./format.js";

/** The milliseconds for which a deleted key stays in the list, struck through. */
const farewell = 2_000;

const isSeparator = (byte) => "/:".includes(String.fromCharCode(byte));
const folderLink = (range, prefix) => linkTo({ ...range, prefix, after: null, cursor: null });

/** Returns what a listing would have for a change of the feed. A deleted key has no `type`. */
export function factsOfChange(key, values, { prefix, folders }) {
  const end = folders ? key.findIndex((byte, index) => index >= prefix.length && isSeparator(byte)) : -1;
  if (end >= 0) return { key: key.subarray(0, end + 1), type: "folder" };
  if (values.length === 0) return { key, isGone: true };
  const newest = values.reduce((a, b) => (b.written > a.written ? b : a));
  const value = fromBase64(newest.value);
  const { type, size } = collectionIn({ ...newest, value }) ?? { type: "string", size: value.length };
  const secondsLeft = Math.max(...values.map((each) => each.secondsLeft ?? Infinity));
  return { key, type, size, secondsLeft, siblings: values.length };
}

export class Entry {
  /** The time at which it leaves a live list. The feed does not report that a value expires. */
  ends = Infinity;
  #facts;

  constructor(facts, range, isNew = false) {
    this.key = facts.key;
    this.isFolder = facts.type === "folder";
    const [{ name, encoding }, lead] = [spelling(this.key), spelling(range.prefix).name];
    const known = name.startsWith(lead) && name !== lead ? lead : "";
    const href = this.isFolder ? folderLink(range, this.key) : linkTo({ ...range, key: this.key });
    const remark = name === "" ? "the empty name" : encoding === "percent" && "percent-encoded";
    this.item = html("li", { class: isNew && "new" },
      html("a", { href, class: this.isFolder && "folder", "data-remark": remark },
        html("span", { class: "quiet" }, format.shortened(known, 60)), format.shortened(name.slice(known.length), 140)),
      html("span", { class: "facts" }));
    this.update(facts);
  }

  get isGone() {
    return Boolean(this.#facts.isGone);
  }

  update(facts) {
    this.#facts = facts;
    this.ends = performance.now() + (this.isGone ? farewell : (facts.secondsLeft ?? Infinity) * 1000);
    this.item.classList.toggle("gone", this.isGone);
  }

  draw(now) {
    const { type, size, siblings } = this.#facts;
    const expiry = this.ends < Infinity && `in ${format.duration(Math.max(this.ends - now, 0) / 1000)}`;
    render(this.item.lastChild, type && [
      html("small", { class: siblings > 1 && "tinted warning" },
        siblings > 1 ? `${siblings} siblings` : typeName(type)),
      html("small", {}, !this.isFolder && sizeText({ type, size })),
      html("small", {}, expiry),
    ]);
  }
}

/** Returns links to the folders that lead to a prefix. */
export function pathTo(range) {
  const { prefix } = range;
  const ends = [...prefix.keys()].flatMap((at) => (isSeparator(prefix[at]) || at === prefix.length - 1 ? at + 1 : []));
  return prefix.length > 0 && [0, ...ends].map((end, index, all) => {
    const name = end === 0 ? "Top" : format.shortened(spelling(prefix.subarray(all[index - 1], end)).name, 40);
    const href = folderLink(range, prefix.subarray(0, end));
    return html("li", {}, end === prefix.length ? name : html("a", { href }, name));
  });
}

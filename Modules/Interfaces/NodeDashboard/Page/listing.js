// @ts-check
// Lists the keys with a prefix as links, a page at a time. The URL names the page. While the list is live, it applies
// the feed of changes to that page.

import * as api from "./api.js";
import { compare, go, linkTo, percentEncoded, place, spelling, typed } from "./bytes.js";
import { byId, fieldsOf, html, onSubmit, render, report } from "./dom.js";
import * as format from "./format.js";
import { Follower } from "./live.js";

const pageLength = 100;
/** A page of the node may be empty. One click reads at most this many. */
const requestLimit = 20;
/** The milliseconds for which a deleted key stays in the list, struck through. */
const farewell = 2_000;
const unordered = "The keys are in no useful order, and not live, until all members run a release that can sort them.";

const fields = fieldsOf("listing");
const [list, outcome] = [byId("listed"), byId("listing-outcome")];
const follower = new Follower(byId("listing-live"));

/** The `prefix`, `reverse` and `after` of the page that was last asked for, and the controller of its requests. */
let wanted = null;
let loading = null;
/**
 * The page on the screen. Each of its `entries` has a `key`, an `item` of the list, and the time at which it `ends`. If
 * it `hasMore`, it reaches as far as the key `last`. `next` and `changes` are the node's cursors.
 */
let page = null;
let expiry;

export function setUpListing() {
  const asTyped = () => ({ prefix: typed(fields.prefix.value, fields.encoding.value), after: null });
  const open = (range) => {
    wanted = null;
    go({ ...range, reverse: fields.reverse.checked });
  };
  onSubmit(byId("listing"), () => open(asTyped()));
  fields.reverse.addEventListener("change", () => open(asTyped()));
  fields.live.addEventListener("change", () => {
    if (!fields.live.checked) return follower.stop();
    const range = asTyped();
    open(wanted && compare(wanted.prefix, range.prefix) === 0 ? wanted : range);
  });
  // A button may disappear, so the focus goes to the top of the new page.
  byId("first").addEventListener("click", () => {
    outcome.focus();
    open({ after: null });
  });
  byId("more").addEventListener("click", () => {
    outcome.focus();
    if (page.isOrdered && page.last) open({ after: page.last });
    else load(page);
  });
  addEventListener("hashchange", followLink);
  followLink();
}

function followLink() {
  const here = place();
  if (!here) return;
  const range = { prefix: here.prefix, reverse: here.reverse, after: here.after };
  if (wanted && linkTo(wanted) === linkTo(range)) return markOpenKey();
  wanted = range.prefix ? range : null;
  if (wanted) {
    const { name, encoding } = spelling(range.prefix);
    [fields.prefix.value, fields.encoding.value, fields.reverse.checked] = [name, encoding, range.reverse];
  }
  load();
}

/** Shows the page that is wanted, or what follows an earlier page that only the node's cursor can continue. */
async function load(earlier) {
  follower.stop();
  loading?.abort();
  const { signal } = (loading = new AbortController());
  page = null;
  draw();
  report(outcome, wanted ? "Listing…" : "Leave the prefix empty to list all keys.", "neutral");
  if (!wanted) return;
  try {
    const found = await read(earlier ?? { isOrdered: true }, signal).catch((error) => {
      if (earlier || error.problem?.status !== 400) throw error;
      return read({ isOrdered: false }, signal);
    });
    if (signal.aborted) return;
    page = found;
    draw();
    list.scrollTop = 0;
    if (page.changes && fields.live.checked) follower.follow(applyChanges);
  } catch (error) {
    if (!signal.aborted) report(outcome, error.message, "bad");
  }
}

async function read({ isOrdered, next = undefined }, signal) {
  const range = wanted;
  const isLive = fields.live.checked;
  const found = { isOrdered, isFirst: !next && !range.after, entries: [], missing: new Set(), changes: null };
  // One more key shows whether another page follows. The node may also count the key `after`.
  const length = isOrdered ? pageLength + 1 : pageLength;
  for (let count = 0; count < requestLimit && found.entries.length < length; count += 1) {
    const limit = length - found.entries.length + (isOrdered && range.after ? 1 : 0);
    const answer = await api.keys({ ...range, isOrdered, isLive, next, limit }, signal);
    found.entries.push(...answer.keys.map((state) => entry(state, false)));
    for (const { name } of answer.missing) found.missing.add(name);
    found.changes ??= answer.changes;
    next = answer.next;
    if (!next) break;
  }
  const hasMore = Boolean(next) || found.entries.length > pageLength;
  const entries = found.entries.slice(0, pageLength);
  return { ...found, entries, next, hasMore, last: entries.at(-1)?.key };
}

function entry({ key, values }, isNew) {
  const { name, encoding } = spelling(key);
  const item = html("li", { class: isNew && "new" },
    html("a", { href: linkTo({ ...wanted, key }) }, format.shortened(name, 200)),
    encoding === "percent" && html("small", {}, " percent-encoded"));
  return { key, item, ends: end(values) };
}

/** Returns the time at which a key leaves the list. The feed does not report that a value expires. */
function end(values) {
  if (!values) return Infinity;
  const left = values.map(({ secondsLeft = Infinity }) => secondsLeft * 1000);
  return performance.now() + (left.length > 0 ? Math.max(...left) : farewell);
}

async function applyChanges(seconds, signal) {
  const answer = await api.changes(wanted.prefix, page.changes, seconds, signal).catch((error) => {
    if (error.problem?.status !== 410) throw error;
  });
  signal.throwIfAborted();
  if (answer) {
    answer.changes.forEach(apply);
    page.changes = answer.cursor;
  } else {
    const found = await read({ isOrdered: true }, signal);
    signal.throwIfAborted();
    page = found;
  }
  draw();
  return answer?.more;
}

function apply({ key, values }) {
  const order = (other) => compare(key, other) * (wanted.reverse ? -1 : 1);
  if ((wanted.after && order(wanted.after) <= 0) || (page.hasMore && (!page.last || order(page.last) > 0))) return;
  const { entries } = page;
  const index = entries.findLastIndex((other) => order(other.key) > 0) + 1;
  if (entries[index] && order(entries[index].key) === 0) {
    entries[index].ends = end(values);
    entries[index].item.classList.toggle("gone", values.length === 0);
  } else if (values.length > 0) {
    entries.splice(index, 0, entry({ key, values }, true));
    if (entries.length <= pageLength) return;
    entries.pop();
    Object.assign(page, { hasMore: true, last: entries.at(-1).key });
  }
}

function draw() {
  clearTimeout(expiry);
  byId("first").hidden = !page || page.isFirst;
  byId("more").hidden = !page?.hasMore;
  byId("copy-listing").hidden = !page;
  if (!page) {
    list.replaceChildren();
    return render(byId("listing-notes"));
  }
  const now = performance.now();
  page.entries = page.entries.filter(({ ends }) => ends > now);
  // The keys of later pages move up once this one has lost all of its own.
  if (page.entries.length === 0 && page.hasMore && page.last && page.changes && fields.live.checked) return load();
  showItems(page.entries.map(({ item }) => item));
  markOpenKey();
  const text = summary();
  if (outcome.textContent !== text) report(outcome, text, "neutral");
  const absent = page.missing.size > 0 && format.subject([...page.missing], "has", "have");
  const notes = [!page.isOrdered && unordered, absent && `${absent} not answered, and may have other keys.`];
  render(byId("listing-notes"), notes.filter(Boolean).join(" "));
  const soonest = Math.min(now + 60_000, ...page.entries.map(({ ends }) => ends));
  if (page.changes) expiry = setTimeout(draw, soonest - now);
}

/** Unlike `render`, this keeps each key in its own element, so that the focus stays on a key while others come. */
function showItems(items) {
  const focused = [...list.children].findIndex((item) => item.contains(document.activeElement));
  for (const item of [...list.children]) {
    if (!items.includes(item)) item.remove();
  }
  items.forEach((item, index) => {
    if (list.children[index] !== item) list.insertBefore(item, list.children[index] ?? null);
  });
  if (focused < 0 || list.contains(document.activeElement)) return;
  ((items[focused] ?? items.at(-1))?.firstChild ?? outcome).focus({ preventScroll: true });
}

function markOpenKey() {
  const open = percentEncoded(place()?.key ?? []);
  for (const { key, item } of page?.entries ?? []) {
    item.firstChild.ariaCurrent = percentEncoded(key) === open ? "true" : null;
  }
}

function summary() {
  const count = page.entries.filter(({ item }) => !item.classList.contains("gone")).length;
  if (count > 0) return `${format.count(count, "key")}, ${page.hasMore ? "and more may follow" : "and no more"}.`;
  if (page.hasMore) return "No keys so far, but more may follow.";
  if (!page.isFirst) return "There are no further keys.";
  if (wanted.prefix.length === 0) return "The cluster has no keys.";
  return `No key begins with “${format.shortened(spelling(wanted.prefix).name, 200)}”.`;
}

// @ts-check
// Lists the keys with a prefix as links, a page at a time. The URL names the page. While the list is live, it applies
// the feed of changes to that page.

import * as api from "./api.js";
import { compare, go, isAtomic, linkTo, percentEncoded, place, spelling, typed } from "./bytes.js";
import { homeOf, readableDatabases, storedKey } from "./databases.js";
import { byId, fieldsOf, onSubmit, render, report } from "./dom.js";
import { Entry, factsOfChange, pathTo } from "./entries.js";
import * as format from "./format.js";
import { Follower } from "./live.js";

const pageLength = 100;
/** A page of the node may be empty. One click reads at most this many. */
const requestLimit = 20;
/** The same for an atomic database, once something has been found in it. */
const scanLimit = 4;

const fields = fieldsOf("listing");
const [list, outcome] = [byId("listed"), byId("listing-outcome")];
const follower = new Follower(byId("listing-live"));

/** The parts of the link to the page that was last asked for, and the controller of its requests. */
let wanted = null;
let loading = null;
/**
 * The page on the screen, with its `entries`. If it `hasMore` and `isOrdered`, it reaches as far as the key `last`.
 * `next` and `changes` are the node's cursors.
 */
let page = null;
let expiry;

export function setUpListing() {
  const asTyped = () => ({ prefix: typed(fields.prefix.value, fields.encoding.value), after: null });
  const open = (range) => {
    const prefix = wanted?.prefix;
    wanted = null;
    go({ prefix, cursor: null, ...range, reverse: fields.reverse.checked, folders: fields.folders.checked });
  };
  onSubmit(byId("listing"), () => open(asTyped()));
  for (const box of [fields.reverse, fields.folders]) box.addEventListener("change", () => open(asTyped()));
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
    else open({ cursor: page.next });
  });
  byId("listing").addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest(".folder, #path a")) outcome.focus();
  });
  addEventListener("hashchange", followLink);
  followLink();
}

function followLink() {
  const here = place();
  if (!here) return;
  const { db, prefix, folders, reverse, after, cursor } = here;
  const range = { db, prefix: prefix ?? new Uint8Array(), folders: folders || !prefix, reverse, after, cursor };
  if (wanted && linkTo(wanted) === linkTo(range)) return markOpenKey();
  wanted = range;
  ({ name: fields.prefix.value, encoding: fields.encoding.value } = spelling(range.prefix));
  [fields.reverse.checked, fields.folders.checked] = [reverse, range.folders];
  for (const box of [fields.reverse, fields.live]) box.parentElement.hidden = isAtomic(db);
  render(byId("path"), pathTo(range));
  load();
}

/** Shows the page that is wanted. */
async function load() {
  follower.stop();
  loading?.abort();
  const { signal } = (loading = new AbortController());
  page = null;
  draw();
  report(outcome, "Listing…", "neutral");
  const readable = await readableDatabases();
  if (signal.aborted) return;
  // The node logs each refusal, so the page does not provoke one by itself.
  if (api.token() && readable?.includes(wanted.db) === false && wanted.prefix.length === 0) {
    return report(outcome, `Your token may not read ${readable.length > 0 ? "this database" : "any keys"}.`, "neutral");
  }
  try {
    const found = await read(signal);
    if (signal.aborted) return;
    page = found;
    draw();
    list.scrollTop = 0;
    if (page.changes && fields.live.checked) follower.follow(applyChanges);
  } catch (error) {
    if (!signal.aborted) report(outcome, error.message, "bad");
  }
}

async function read(signal) {
  const range = wanted;
  let next = range.cursor;
  const isOrdered = !isAtomic(range.db);
  const isLive = isOrdered && fields.live.checked;
  const found = { isOrdered, isFirst: !next && !range.after, missing: new Set(), changes: null };
  // An atomic database repeats its folders.
  const byName = new Map();
  // One more key shows whether another page follows.
  const length = isOrdered ? pageLength + 1 : pageLength;
  const mostRequests = () => (isAtomic(range.db) && byName.size > 0 ? scanLimit : requestLimit);
  for (let count = 0; count < mostRequests() && byName.size < length; count += 1) {
    const parameters = { ...range, cursor: next, limit: length - byName.size, changes: isLive && count === 0 };
    const answer = await api.keys(parameters, signal);
    for (const facts of answer.keys) byName.set(percentEncoded(facts.key), new Entry(facts, range));
    for (const name of answer.missing) found.missing.add(name);
    found.changes ??= answer.changes;
    Object.assign(found, { isPartial: answer.partial, searched: answer.searched });
    next = answer.next;
    if (!next) break;
  }
  const entries = [...byName.values()].slice(0, isOrdered ? pageLength : Infinity);
  if (isAtomic(range.db)) entries.sort((a, b) => compare(a.key, b.key));
  return { ...found, entries, next, hasMore: Boolean(next) || byName.size > entries.length, last: entries.at(-1)?.key };
}

/** Gives stored keys their names in the database of a listing, and drops those of other databases. */
function within({ db, prefix }, states) {
  const stored = storedKey(db, prefix);
  return states.filter(({ key }) => homeOf(key).db === homeOf(stored).db)
    .map((state) => ({ ...state, key: state.key.subarray(stored.length - prefix.length) }));
}

async function applyChanges(seconds, signal) {
  const prefix = storedKey(wanted.db, wanted.prefix);
  const answer = await api.changes(prefix, page.changes, seconds, signal).catch((error) => {
    if (error.problem?.status !== 410) throw error;
  });
  signal.throwIfAborted();
  if (answer) {
    within(wanted, answer.changes).forEach(apply);
    page.changes = answer.cursor;
  } else {
    const found = await read(signal);
    signal.throwIfAborted();
    page = found;
  }
  draw();
  return answer?.more;
}

function apply({ key: name, values }) {
  const facts = factsOfChange(name, values, wanted);
  const { key } = facts;
  const order = (other) => compare(key, other) * (wanted.reverse ? -1 : 1);
  if ((wanted.after && order(wanted.after) <= 0) || (page.hasMore && (!page.last || order(page.last) > 0))) return;
  const { entries } = page;
  const index = entries.findLastIndex((other) => order(other.key) > 0) + 1;
  if (entries[index] && order(entries[index].key) === 0) {
    entries[index].update(facts);
  } else if (values.length > 0) {
    entries.splice(index, 0, new Entry(facts, wanted, true));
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
  if (page.changes) page.entries = page.entries.filter(({ ends }) => ends > now);
  // The keys of later pages move up once this one has lost all of its own.
  if (page.entries.length === 0 && page.hasMore && page.last && page.changes && fields.live.checked) return load();
  for (const entry of page.entries) entry.draw(now);
  showItems(page.entries.map(({ item }) => item));
  markOpenKey();
  const text = summary();
  if (outcome.textContent !== text) report(outcome, text, "neutral");
  const absent = page.missing.size > 0 && format.subject([...page.missing], "has", "have");
  const notes = [
    absent && `${absent} not answered, and may have other keys.`,
    page.isPartial && fields.live.checked && "The list is live only for a prefix that your token may read in full.",
  ];
  render(byId("listing-notes"), notes.filter(Boolean).join(" "));
  const soonest = Math.min(now + 1_000, ...page.entries.map(({ ends }) => ends));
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
  const open = place()?.key;
  for (const { key, item, isFolder } of page?.entries ?? []) {
    item.firstChild.ariaCurrent = open && !isFolder && compare(key, open) === 0 ? "true" : null;
  }
}

function summary() {
  const present = page.entries.filter(({ isGone }) => !isGone);
  const folders = present.filter(({ isFolder }) => isFolder).length;
  const counts = Object.entries({ folder: folders, key: present.length - folders })
    .flatMap(([noun, count]) => (count > 0 ? [format.count(count, noun)] : [])).join(" and ");
  if (page.searched) {
    const share = page.searched < 0.01 ? "less than 1" : Math.floor(page.searched * 100);
    return `${counts || "No keys"} on this page. The search has covered ${share} % of the database.`;
  }
  const granted = page.isPartial ? " that your token may read" : "";
  if (counts) return `${counts}, ${page.hasMore ? "and more may follow" : `and no more${granted}`}.`;
  if (page.hasMore) return "No keys so far, but more may follow.";
  if (!page.isFirst) return "There are no further keys.";
  if (wanted.prefix.length === 0) return `This database has no keys${granted}.`;
  return `No key${granted} begins with “${format.shortened(spelling(wanted.prefix).name, 200)}”.`;
}

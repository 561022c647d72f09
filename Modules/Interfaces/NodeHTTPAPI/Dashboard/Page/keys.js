// The view of one key: its values side by side, its replicas, and an editor. It follows the key. A write has the
// condition that the key is still as the operator has seen it: for a put, that is when the edits began.

import * as api from "./api.js";
import { compare, firstPage, go, linkTo, place, spelling, toText, typed } from "./bytes.js";
import { collectionIn, headline, pageOf } from "./collections.js";
import { homeOf, storedKey } from "./databases.js";
import { attempt, byId, empty, html, onSubmit, render, report } from "./dom.js";
import * as editor from "./editor.js";
import { ElementTable, enlarge, preview } from "./elements.js";
import { describeReplicas } from "./explanation.js";
import * as format from "./format.js";
import { Follower } from "./live.js";

const previewLength = 10_000;
const conflict = "Nothing was written: the key has changed since it was read. " +
  "What it has now is shown above, and your edits are kept.";
const lookup = byId("lookup").elements;
const fields = byId("editor").elements;
const follower = new Follower(byId("key-live"));
const elements = new ElementTable(byId("elements"));

/** The key that was last looked up. Answers for an earlier lookup are dropped. */
let wanted = null;
/** The key on the screen: its `name`, its bytes in `key`, and the `values` and the `context` of its read. */
let shown = null;
/** The read with which the editor was filled. It is older than `shown` if the key has changed during the edits. */
let base = null;
/** The link of the key whose name was last put into the form. */
let named = null;

/** A browser resolves these keys in a path, even if they are percent-encoded. */
const fitsInPath = (key) => ![".", ".."].includes(toText(key));

export function setUpKeys() {
  onSubmit(byId("lookup"), () => {
    wanted = null;
    go({ ...firstPage, key: typed(lookup.key.value, lookup.encoding.value) });
  });
  addEventListener("hashchange", followLink);
  followLink();
  byId("follow").addEventListener("change", follow);
  onSubmit(byId("editor"), () => write("Written.", base, (key, condition) =>
    api.put(key, fields.sibling.checked ? api.asSibling : condition, editor.content())));
  byId("delete").addEventListener("click", () => {
    if (confirm(`Delete “${shown.name}”?`)) write("Deleted.", shown, api.remove);
  });
  const edit = (offer) => () => {
    fillEditor(offer);
    fields.value.focus();
  };
  byId("combine").addEventListener("click", edit(editor.offerTogether));
  byId("keep-edits").addEventListener("click", edit(editor.offerKeepingEdits));
  byId("discard-edits").addEventListener("click", edit(editor.offer));
  byId("values").addEventListener("click", ({ target }) => {
    if (target.dataset.enlarge) enlarge(shown.values[target.dataset.enlarge].value);
    const sibling = shown.values[target.dataset.keep];
    if (!sibling) return;
    fields.value.focus();
    write("The sibling has replaced the others.", shown, (key, condition) =>
      api.put(key, condition, editor.unchanged(sibling)));
  });
  for (const kind of ["key", "atomic"]) {
    byId(`copy-${kind}`).addEventListener("click", () => copy({ ...place(), prefix: null }, byId(`${kind}-copied`)));
  }
  byId("copy-listing").addEventListener("click", () => copy({ ...place(), key: null }, byId("listing-copied")));
}

/** Copies a link. Without TLS, a browser may have no clipboard for the page, which then shows the link. */
async function copy(parts, outcome) {
  const { href } = new URL(linkTo(parts), location.href);
  try {
    await navigator.clipboard.writeText(href);
    report(outcome, "The link is copied.");
  } catch {
    report(outcome, href, "neutral");
    getSelection().selectAllChildren(outcome);
  }
}

/** Looks up the key that the URL names, unless it is on the screen already. */
function followLink() {
  const here = place();
  if (!here) return;
  byId("keys-link").hash = linkTo(here);
  for (const id of ["key-copied", "atomic-copied", "listing-copied"]) report(byId(id));
  showName(here);
  const stored = here.key && storedKey(here.db, here.key);
  // Neither an atomic database nor one that does not exist has stored keys.
  const key = stored && (here.db === "0" || homeOf(stored).db === here.db) ? stored : null;
  if (key && wanted && compare(key, wanted) === 0) return showElements();
  // The edits are still there for an operator who has only gone back, and then forward again.
  const isReturn = key && byId("found").hidden && shown && compare(key, shown.key) === 0;
  wanted = key;
  follower.stop();
  for (const id of ["lookup-outcome", "write-outcome"]) report(byId(id));
  if (!key) {
    byId("found").hidden = true;
    return;
  }
  byId("lookup").scrollIntoView({ block: "nearest" });
  lookUp(key, isReturn ? null : editor.offer);
}

function showName({ db, key }) {
  const isNew = named !== linkTo({ db, key });
  named = linkTo({ db, key });
  if (!key || !isNew || compare(typed(lookup.key.value, lookup.encoding.value), key) === 0) return;
  ({ name: lookup.key.value, encoding: lookup.encoding.value } = spelling(key));
}

function showElements() {
  const here = place();
  if (here) elements.show(shown?.collection && pageOf(shown.collection, here), here);
}

/** Shows a key, and follows it from there. */
async function lookUp(key, offer) {
  if (key !== wanted) return;
  follower.stop();
  try {
    const found = await read(key);
    if (key !== wanted) return;
    show(found, offer);
  } catch (error) {
    if (key !== wanted) return;
    report(byId("lookup-outcome"), error.message, "bad");
    if (shown?.key !== key) byId("found").hidden = true;
  }
  follow();
}

function follow() {
  if (!byId("follow").checked || shown?.key !== wanted || !fitsInPath(wanted)) return follower.stop();
  follower.follow(async (seconds, signal) => {
    if (!shown.error && !(await api.waitForChange(shown.key, shown, seconds, signal))) return;
    const found = await read(shown.key);
    signal.throwIfAborted();
    if (found.error) throw new api.RequestError({ ...found.error.problem, outcome: null });
    // The siblings must not change under a button that is about to drop all but one of them.
    if (!byId("values").querySelector("[data-keep]:is(:hover, :focus)")) show(found);
  });
}

function write(success, seen, operation) {
  const { key } = shown;
  attempt(byId("write-outcome"), async () => {
    // The operator's own write must not look like that of another client.
    if (key === wanted) follower.stop();
    await operation(key, api.replacing(seen)).catch(async (error) => {
      if (error.problem?.status !== 412) {
        follow();
        throw error;
      }
      await lookUp(key, editor.offerKeepingEdits);
      throw new Error(conflict);
    });
    await lookUp(key, editor.offer);
    return success;
  });
}

async function read(key) {
  const { name } = spelling(place()?.db === "0" ? key : homeOf(key).name);
  // The replicas come first, because the read repairs them. They are most useful if the read fails.
  const { replicas, isAtomic } = await describe(key);
  const result = await api.get(key).catch((error) => ({ values: [], error }));
  const collection = result.values.length > 0 ? collectionIn(result.values[0]) : null;
  return { name, key, replicas, isAtomic, collection, ...result };
}

/** Shows a read. Without `offer`, the editor only takes its values if it has no edits. */
function show(found, offer) {
  shown = found;
  const { name, key, values, error, replicas, collection } = found;
  const single = collection ? headline(collection) : "has one value";
  const summary = error ? "cannot be read" : ["has no value", single][values.length];
  byId("found").hidden = false;
  byId("editor").hidden = Boolean(error);
  byId("delete").hidden = values.length === 0;
  byId("combine").hidden = values.length < 2 || values.some(({ value }) => toText(value) === null);
  byId("follow").disabled = !fitsInPath(key);
  render(byId("values-title"), `“${format.shortened(name, 200)}” ${summary ?? `has ${values.length} siblings`}`);
  render(byId("values"), values.length > 0 ? values.map(valueCard) : empty(error?.message ?? "Put one below."));
  render(byId("replicas"), replicas);
  if (error) byId("internals").open = true;
  byId("of-latest").hidden = !collection || values.length < 2;
  showElements();
  if (offer || !editor.hasEdits()) return fillEditor(offer ?? editor.offer);
  byId("overtaken").hidden = JSON.stringify(api.unchangedSince(base)) === JSON.stringify(api.unchangedSince(shown));
}

function fillEditor(offer) {
  offer(shown.values);
  base = shown;
  byId("overtaken").hidden = true;
}

async function describe(key) {
  if (!fitsInPath(key)) return { replicas: empty("A browser cannot ask for this key; use toystore explain.") };
  const [location, explanation] = await Promise.all([api.locate(key), api.explain(key)]);
  const isAtomic = explanation.replicas.some(({ register }) => register?.vote);
  return { replicas: describeReplicas(location, explanation), isAtomic };
}

function valueCard({ value, contentType, written, expires }, index, siblings) {
  const { text, isBinary, isCut } = preview(value, previewLength);
  const hasSiblings = siblings.length > 1;
  const isRaw = hasSiblings || !shown.collection;
  const facts = [
    format.date(written), format.bytes(value.length), isRaw && contentType,
    expires && `expires ${format.date(expires)}`, isBinary && "shown in hexadecimal",
  ];
  return html("article", {},
    hasSiblings && html("h3", {}, `Sibling ${index + 1}`, index === 0 && html("small", {}, " latest")),
    isRaw && html("pre", { tabindex: 0 }, text),
    html("small", {}, facts.filter(Boolean).join(" · ")),
    isRaw && isCut && html("button", { "data-enlarge": index }, "Show more"),
    hasSiblings && html("button", { "data-keep": index }, `Keep only sibling ${index + 1}`));
}

// The view of one key: its values side by side, its replicas, and an editor. A write has the condition that the key is
// still as on the screen, so it replaces only what the operator has seen.

import * as api from "./api.js";
import { hexadecimal, linkTo, percentDecoded, spelling, toBytes, toText } from "./bytes.js";
import { attempt, byId, empty, html, onSubmit, render, report } from "./dom.js";
import * as editor from "./editor.js";
import { describeReplicas } from "./explanation.js";
import * as format from "./format.js";

const previewLength = 10_000;
const hexPreviewBytes = 256;
const conflict = "Nothing was written: the key has changed since it was read. " +
  "What it has now is shown above, and your edits are kept.";
const notAtomic = "This was not atomic, so a write of another client at the same time may appear as a sibling.";
const lookup = byId("lookup").elements;
const fields = byId("editor").elements;

/** The key on the screen: its `name` as typed, its bytes in `key`, and the `values` and the `context` of its read. */
let shown = null;

export function setUpKeys() {
  onSubmit(byId("lookup"), () => {
    const name = lookup.key.value;
    const key = lookup.encoding.value === "percent" ? percentDecoded(name) : toBytes(name);
    if (location.hash !== linkTo(key)) history.pushState(null, "", linkTo(key));
    lookUp(name, key);
  });
  addEventListener("hashchange", followLink);
  followLink();
  onSubmit(byId("editor"), () => write("Written.", (key, condition) =>
    api.put(key, fields.sibling.checked ? api.asSibling : condition, editor.content())));
  byId("delete").addEventListener("click", () => {
    if (confirm(`Delete “${shown.name}”?`)) write("Deleted.", api.remove);
  });
  byId("combine").addEventListener("click", () => {
    editor.offerTogether(shown.values);
    fields.value.focus();
  });
  byId("values").addEventListener("click", ({ target }) => {
    const sibling = shown.values[target.dataset.keep];
    if (!sibling) return;
    fields.value.focus();
    write("The sibling has replaced the others.", (key, condition) =>
      api.put(key, condition, editor.unchanged(sibling)));
  });
}

/** Looks up the key that the URL names, unless it is on the screen already. */
function followLink() {
  const [, encoded] = location.hash.match(/^#keys\/(.+)/) ?? [];
  if (!encoded) return;
  const key = percentDecoded(encoded);
  byId("lookup").scrollIntoView({ block: "nearest" });
  if (shown && linkTo(shown.key) === linkTo(key)) return;
  const { name, encoding } = spelling(key);
  lookup.key.value = name;
  lookup.encoding.value = encoding;
  lookUp(name, key);
}

function lookUp(name, key) {
  attempt(byId("lookup-outcome"), () => {
    report(byId("write-outcome"));
    return show(name, key);
  });
}

function write(success, operation) {
  const { name, key } = shown;
  const showAgain = (offer) => attempt(byId("lookup-outcome"), () => show(name, key, offer));
  attempt(byId("write-outcome"), async () => {
    const { atomic } = await operation(key, api.unchangedSince(shown)).catch(async (error) => {
      if (error.problem?.status !== 412) throw error;
      await showAgain(editor.offerKeepingEdits);
      throw new Error(conflict);
    });
    await showAgain(editor.offer);
    return atomic === false ? `${success} ${notAtomic}` : success;
  });
}

async function show(name, key, offer = editor.offer) {
  // The replicas come first, because the read repairs them. They are most useful if the read fails.
  const replicas = await describe(key);
  const read = await api.get(key).catch((error) => ({ values: [], error }));
  shown = { name, key, ...read };
  const { values, error } = read;
  const summary = error ? "cannot be read" : ["has no value", "has one value"][values.length];
  byId("found").hidden = false;
  byId("editor").hidden = Boolean(error);
  byId("delete").hidden = values.length === 0;
  byId("combine").hidden = values.length < 2 || values.some(({ value }) => toText(value) === null);
  render(byId("values-title"), `“${format.shortened(name, 200)}” ${summary ?? `has ${values.length} siblings`}`);
  render(byId("values"), values.length > 0 ? values.map(valueCard) : empty(error?.message ?? "Put one below."));
  render(byId("replicas"), replicas);
  offer(values);
  byId("keys-link").hash = linkTo(key);
}

async function describe(key) {
  if ([".", ".."].includes(toText(key))) return empty("A browser cannot ask for this key; use toystore explain.");
  return describeReplicas(...(await Promise.all([api.locate(key), api.explain(key)])));
}

function valueCard({ value, contentType, written, expires }, index, siblings) {
  const text = toText(value);
  const facts = [
    format.date(written), format.bytes(value.length), contentType,
    expires && `expires ${format.date(expires)}`, text === null && "shown in hexadecimal",
  ];
  const hasSiblings = siblings.length > 1;
  return html("article", {},
    hasSiblings && html("h3", {}, `Sibling ${index + 1}`, index === 0 && html("small", {}, " latest")),
    html("pre", { tabindex: 0 }, text === null ? hexadecimalPreview(value) : format.shortened(text, previewLength)),
    html("small", {}, facts.filter(Boolean).join(" · ")),
    hasSiblings && html("button", { "data-keep": index }, `Keep only sibling ${index + 1}`));
}

function hexadecimalPreview(bytes) {
  const digits = Array.from(bytes.subarray(0, hexPreviewBytes), hexadecimal);
  return digits.join(" ") + (bytes.length > hexPreviewBytes ? " …" : "");
}

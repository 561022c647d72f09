// @ts-check
// The choice of a database: "0" to "15" at the shared Redis port, where "0" has the plain keys, or "atomic-0" and on.

import * as api from "./api.js";
import { isAtomic, linkTo, place, toBytes } from "./bytes.js";
import { fieldsOf, html, render } from "./dom.js";
import * as format from "./format.js";

const choice = fieldsOf("lookup").db;
/** The milliseconds for which the sizes count as current. Each request asks all databases. */
const freshness = 10_000;

let databases = [];
let loading = null;
let measured = -Infinity;

/** Returns the key of the cluster for a name in a database of the shared port. */
export const storedKey = (db, name) => (db === "0" ? name : Uint8Array.of(0xff, ...toBytes(`db${db}/`), ...name));

/** Returns the database that has a key of the cluster, and its name there. */
export function homeOf(key) {
  const [prefix = "", db = "0"] = String.fromCharCode(...key.subarray(0, 6)).match(/^\xffdb([1-9]|1[0-5])\//) ?? [];
  return { db, name: key.subarray(prefix.length) };
}

/** Resolves to the names of the databases in which the token may read keys, or to null if the node has not told. */
export function readableDatabases() {
  loading ??= load(false).then(() => databases.map(({ name }) => name), () => (loading = null));
  return loading;
}

export function setUpDatabases() {
  choice.addEventListener("change", () => (location.hash = linkTo({ db: choice.value })));
  for (const event of ["pointerenter", "focus"]) choice.addEventListener(event, measure);
  addEventListener("hashchange", followLink);
  followLink();
}

async function load(withSizes) {
  ({ databases } = await api.databases(withSizes));
  draw();
}

async function measure() {
  if (performance.now() - measured < freshness) return;
  measured = performance.now();
  await readableDatabases();
  // The choice works without the sizes.
  await load(true).catch(() => {});
}

async function followLink() {
  if (!place()) return;
  draw();
  const [first = "0"] = (await readableDatabases()) ?? [];
  if (location.hash === "#keys" && first !== "0") location.replace(linkTo({ db: first }));
}

function draw() {
  const db = place()?.db ?? "0";
  const all = databases.some(({ name }) => name === db) ? databases : [{ name: db }, ...databases];
  const group = (label, members) => members.length > 0 && html("optgroup", { label }, members.map(option));
  render(choice,
    group("HTTP, Swift and the shared Redis port", all.filter(({ name }) => !isAtomic(name))),
    group("The atomic Redis port", all.filter(({ name }) => isAtomic(name))));
  choice.value = db;
}

function option({ name, keys, empty }) {
  const shared = name === "0" ? "Plain keys, Redis 0" : `Redis ${name}`;
  const title = isAtomic(name) ? name.replace("atomic-", "Atomic ") : shared;
  return html("option", { value: name }, title, empty ? " (empty)" : keys > 0 && ` (${format.count(keys, "key")})`);
}

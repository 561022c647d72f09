// @ts-check
// The queues of the atomic databases in the overview: their lengths, and the workers that wait for them.

import * as api from "./api.js";
import { compare, linkTo, spelling } from "./bytes.js";
import { byId, html, render, table } from "./dom.js";
import * as format from "./format.js";

/** The milliseconds between two searches. Each reads up to 20,000 keys of a database. */
const interval = 10_000;
const pageLimit = 4;
const rowLimit = 20;
const kinds = { list: "list", zset: "sorted set", stream: "stream", none: "empty" };

const columns = [
  { title: "Queue", cell: link },
  { title: "Database", cell: ({ db }) => db.replace("atomic-", "Atomic ") },
  { title: "Type", cell: ({ type }) => kinds[type] ?? type },
  { title: "Length", numeric: true, cell: (row) => format.number(length(row)) },
  { title: "Waiting workers", numeric: true, cell: ({ waiting }) => format.number(waiting) },
];

let searched = -Infinity;

/** Searches the databases in use again, if the last search is old. */
export async function renderQueues({ status: { usage = [] } }) {
  if (performance.now() - searched < interval) return;
  const used = usage.filter(({ kind }) => kind !== "table").map(({ name }) => `atomic-${name}`);
  if (used.length === 0) return show([], []);
  searched = Infinity;
  const readable = await api.databases(false).then(({ databases }) => databases.map(({ name }) => name), () => used);
  const results = await Promise.all(used.filter((db) => readable.includes(db)).map(search));
  searched = performance.now();
  show(results.flatMap(({ rows }) => rows), results.map(({ remark }) => remark).filter(Boolean));
}

async function search(db) {
  const rows = new Map();
  let page = null;
  try {
    for (let count = 0; count < pageLimit && (!page || page.next); count++) {
      page = await api.keys({ db, queues: true, cursor: page?.next });
      for (const entry of page.keys) rows.set(entry.key.join(), { ...entry, db });
    }
  } catch (error) {
    return { rows: [], remark: `The queues of ${db} cannot be read: ${error.message}.` };
  }
  const share = Math.ceil(page.searched * 100);
  const remark = page.next && `Only ${share} % of ${db} was searched for queues without workers.`;
  return { rows: [...rows.values()], remark };
}

function show(rows, remarks) {
  const awaited = ({ waiting = 0 }) => Math.sign(waiting);
  rows.sort((a, b) => awaited(b) - awaited(a) || length(b) - length(a) || compare(a.key, b.key));
  const omitted = rows.length > rowLimit && `${format.number(rows.length - rowLimit)} shorter ones are left out.`;
  const caption = [omitted, ...remarks].filter(Boolean).join(" ");
  byId("queues").hidden = rows.length === 0 && !caption;
  render(byId("queues"), rows.length > 0 && table(columns, rows.slice(0, rowLimit)),
    caption && html("p", { class: "caption" }, caption));
}

function length({ size }) {
  return size ?? 0;
}

function link({ db, key }) {
  const { name } = spelling(key);
  return html("a", { href: linkTo({ db, key }), title: name }, format.shortened(name, 60));
}

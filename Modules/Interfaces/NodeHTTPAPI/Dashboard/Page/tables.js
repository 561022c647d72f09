// @ts-check
// Lists the tables a page at a time, or shows the one that the URL names.

import * as api from "./api.js";
import { indexesOf, keysOf } from "./attributes.js";
import { badge, byId, html, render, report, table } from "./dom.js";
import * as format from "./format.js";
import { setUpItems, showItemsOf } from "./items.js";
import { setUpRecords, showRecordsOf } from "./records.js";

/** A page is short, because the size of each table takes a request to every shard. */
const pageLength = 20;
/** The milliseconds between two looks at a table whose index is being built. */
const interval = 2_000;

const outcome = byId("tables-outcome");
let loading = null;

const labels = (keys) => keys.map(({ label }) => label).join(", ");
// A table that is being deleted has no keys.
const keyCell = (isSort) => (row) => row.KeySchema && labels(keysOf(row).filter((key) => key.isSort === isSort));
const isBuilding = (row) => indexesOf(row).some((index) => index.Backfilling);

const columns = [
  { title: "Name", cell: nameCell },
  { title: "Partition key", cell: keyCell(false) },
  { title: "Sort key", cell: keyCell(true) },
  { title: "Items", numeric: true, cell: (row) => format.number(row.ItemCount) },
  { title: "Size, estimated", numeric: true, cell: (row) => format.bytes(row.TableSizeBytes) },
  { title: "Indexes", cell: (row) => html("ul", {}, indexesOf(row).map((index) => indexEntry(row, index))) },
  { title: "Time to live", cell: (row) => row.expiry && (row.expiry.AttributeName ?? "off") },
];

export function setUpTables() {
  setUpItems();
  setUpRecords();
  byId("refresh-tables").addEventListener("click", load);
  addEventListener("hashchange", () => {
    render(byId("table-list"));
    showItemsOf(null);
    showRecordsOf(null);
    load();
  });
  load();
}

function nameCell({ TableName, TableStatus, error }) {
  return [
    html("a", { href: `#tables/${TableName}` }, TableName),
    TableStatus === "DELETING" && badge("warning", "being deleted"),
    error && html("small", { class: "tinted bad" }, error),
  ];
}

function indexEntry(row, index) {
  const kind = row.LocalSecondaryIndexes?.includes(index) ? "local" : "global";
  return html("li", {},
    index.IndexName,
    index.Backfilling && badge("busy", `${Math.floor(index.BackfillProgress * 100)} % built`),
    html("small", {}, `${kind}, by ${labels(keysOf(row, index))}; ${format.count(index.ItemCount, "item")}`));
}

/** Returns the description of a table with its `expiry`, or its name and an `error`. */
function describe(TableName, signal) {
  const read = (operation) => api.readTables(operation, { TableName }, signal);
  return read("DescribeTable")
    .then(async ({ Table }) => ({ ...Table, expiry: (await read("DescribeTimeToLive")).TimeToLiveDescription }))
    .catch(({ message }) => ({ TableName, error: message }));
}

async function load() {
  loading?.abort();
  const { signal } = (loading = new AbortController());
  const [isShown, name, after] = location.hash.match(/^#tables(?:\/(.+)|\?after=(.+))?/) ?? [];
  if (!isShown) return;
  render(byId("tables-title"), name ? "Table" : "All tables");
  byId("all-tables").hidden = !name && !after;
  byId("more-tables").hidden = true;
  report(outcome, "Loading…", "neutral");
  try {
    const { TableNames: names, LastEvaluatedTableName: last } = name
      ? { TableNames: [name] }
      : await api.readTables("ListTables", { Limit: pageLength, ExclusiveStartTableName: after }, signal);
    const rows = await Promise.all(names.map((each) => describe(each, signal)));
    if (signal.aborted) return;
    Object.assign(byId("more-tables"), { hidden: !last, href: `#tables?after=${last}` });
    const absence = `There are no ${after ? "further " : ""}tables${api.token() ? " that your token may use" : ""}.`;
    report(outcome, rows.length > 0 ? "" : absence, "neutral");
    if (name) showRecordsOf(rows[0]);
    await follow(rows, Boolean(name), signal);
  } catch (error) {
    if (!signal.aborted) report(outcome, error.message, "bad");
  }
}

/** Shows the tables, and keeps those current whose indexes are being built. */
async function follow(rows, isOpen, signal) {
  while (!signal.aborted) {
    render(byId("table-list"), rows.length > 0 && table(columns, rows));
    if (isOpen) showItemsOf(rows[0].KeySchema ? rows[0] : null);
    if (!rows.some(isBuilding)) return;
    // A hidden tab gets no frames, and so does not ask.
    await new Promise((resolve) => setTimeout(() => requestAnimationFrame(resolve), interval));
    rows = await Promise.all(rows.map((row) => (isBuilding(row) ? describe(row.TableName, signal) : row)));
  }
}

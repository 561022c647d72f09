// @ts-check
// The atomic databases and the busiest tables in the overview.

import { byId, html, render, table } from "./dom.js";
import * as format from "./format.js";

const figure = (title, cell) => ({ title, numeric: true, cell });

const columns = [
  { title: "Name", cell: link },
  figure("Requests", (row) => format.rate(row.requestsPerSecond)),
  figure("Errors", (row) => format.rate(row.errorsPerSecond)),
  figure("Failed", ({ failuresPerSecond: rate }) =>
    html("span", { class: rate > 0 && "tinted bad" }, format.rate(rate))),
  figure("p99", (row) => format.latency(row.p99Microseconds)),
  figure("Content", ({ kind, items }) => (items >= 0 ? format.count(items, kind === "table" ? "item" : "key") : "–")),
  figure("Size, estimated", (row) => format.bytes(row.bytes)),
];

const streamColumns = [
  figure("Streams", ({ streamRecords: records, streamBytes: bytes }) =>
    (records >= 0 ? `${format.count(records, "record")}, ${format.bytes(bytes)}` : "–")),
  figure("Outboxes", (row) => format.bytes(row.outboxBytes)),
];

export function renderUsage({ status: { usage = [] } }) {
  byId("usage-card").hidden = usage.length === 0;
  const hasStreams = usage.some((row) => row.streamBytes >= 0 || row.outboxBytes >= 0);
  render(byId("usage"), table(hasStreams ? [...columns, ...streamColumns] : columns, usage));
}

function link({ kind, name, deleted }) {
  if (deleted) return `Deleted table ${format.shortened(name, 40)}`;
  return kind === "table"
    ? html("a", { href: `#tables/${name}`, title: name }, `Table ${format.shortened(name, 40)}`)
    : html("a", { href: `#keys?db=atomic-${name}` }, `Atomic database ${name}`);
}

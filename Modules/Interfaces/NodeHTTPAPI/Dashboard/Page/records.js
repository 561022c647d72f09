// @ts-check
// Shows the latest records of a table's stream, the newest first.

import * as api from "./api.js";
import { attributeValue } from "./attributes.js";
import { byId, html, render, report, table } from "./dom.js";
import * as format from "./format.js";
import { cellLength, enlargeItem } from "./items.js";

const recordLimit = 20;
/** A stream is only read forwards. So these sizes of its end are tried in turn, until one has enough records. */
const spans = [4n, 16n, 64n, 256n, 1024n].map((kibibytes) => kibibytes * 1024n);
const parts = { Keys: "Key", OldImage: "Before", NewImage: "After" };

const outcome = byId("records-outcome");
let streamArn = null;
let shown = [];
let loading = null;

export function setUpRecords() {
  byId("refresh-records").addEventListener("click", load);
  byId("records").addEventListener("click", ({ target }) => {
    if (target instanceof HTMLButtonElement) enlargeItem(shown[target.value].dynamodb[target.name]);
  });
}

/** Shows the latest stream of a table, if it has one. */
export function showRecordsOf(description) {
  streamArn = description?.LatestStreamArn;
  byId("records-card").hidden = !streamArn;
  load();
}

async function load() {
  loading?.abort();
  const { signal } = (loading = new AbortController());
  render(byId("records"));
  if (!streamArn) return;
  report(outcome, "Reading…", "neutral");
  try {
    const { StreamDescription: stream } =
      await api.readStreams("DescribeStream", { StreamArn: streamArn, WithExtent: true }, signal);
    const records = stream.RecordCount > 0 ? await readLatest(stream, signal) : [];
    if (!signal.aborted) draw(records.reverse(), stream);
  } catch (error) {
    if (!signal.aborted) report(outcome, error.message, "bad");
  }
}

async function readLatest({ StreamArn, Shards: [{ ShardId }], LatestSequenceNumber, SizeBytes }, signal) {
  const read = (operation, parameters) => api.readStreams(operation, parameters, signal);
  const end = BigInt(LatestSequenceNumber);
  const numberOf = (record) => BigInt(record.dynamodb.SequenceNumber);
  let records = [];
  for (const span of spans) {
    const isWhole = span >= SizeBytes;
    // Sequence numbers rise by two for each byte.
    const SequenceNumber = String(end - 2n * span);
    const start = isWhole
      ? { ShardIteratorType: "TRIM_HORIZON" }
      : { ShardIteratorType: "AFTER_SEQUENCE_NUMBER", SequenceNumber };
    let { ShardIterator } = await read("GetShardIterator", { StreamArn, ShardId, ...start });
    records = [];
    while (ShardIterator) {
      const { Records: page, NextShardIterator } = await read("GetRecords", { ShardIterator });
      records = [...records, ...page.filter((record) => numberOf(record) <= end)].slice(-recordLimit);
      ShardIterator = page.length > 0 && numberOf(page.at(-1)) < end && NextShardIterator;
    }
    if (isWhole || records.length === recordLimit) break;
  }
  return records;
}

function draw(records, { RecordCount, StreamStatus }) {
  shown = records;
  const names = Object.keys(parts).filter((name) => records.some(({ dynamodb }) => dynamodb[name]));
  const columns = [
    { title: "Time", cell: ({ dynamodb }) => format.date(dynamodb.ApproximateCreationDateTime * 1000) },
    { title: "Event", cell: ({ eventName, userIdentity }) => (userIdentity ? `${eventName}, expired` : eventName) },
    ...names.map((name) => ({ title: parts[name], cell: (record) => partCell(record, name) })),
  ];
  render(byId("records"), records.length > 0 && table(columns, records));
  const count = records.length > 0 ? `${records.length} of ${format.count(RecordCount, "record")}` : "No records";
  const state = StreamStatus === "ENABLED" ? "" : ` The stream is ${StreamStatus.toLowerCase()}.`;
  report(outcome, `${count}.${state}`, "neutral");
}

/** The cell of an image leaves out the key, and what is the same in both images. */
function partCell(record, name) {
  const { Keys, OldImage = {}, NewImage = {}, [name]: item } = record.dynamodb;
  if (!item) return null;
  const textIn = (image, attribute) => Object.hasOwn(image, attribute) && attributeValue(image[attribute]);
  const changed = Object.entries(item).filter(([attribute]) =>
    !Object.hasOwn(Keys, attribute) && textIn(OldImage, attribute) !== textIn(NewImage, attribute));
  const text = attributeValue({ M: name === "Keys" ? item : Object.fromEntries(changed) });
  return html("button", { type: "button", name, value: shown.indexOf(record) }, format.shortened(text, cellLength));
}

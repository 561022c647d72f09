// What the cluster does in the background: transfers, hints, repair and reaping, and the events of this node.

import * as api from "./api.js";
import { byName, sum } from "./cluster.js";
import { attempt, byId, empty, html, render } from "./dom.js";
import * as format from "./format.js";

const transferLimit = 8;

export function setUpMaintenance() {
  for (const button of document.querySelectorAll("[data-action]")) {
    const { action } = button.dataset;
    button.addEventListener("click", () => attempt(byId(`${action}-outcome`), async () => {
      const { members } = await api.repair(action);
      return `Requested from ${format.count(members.length, "member")} at ${format.clock(Date.now())}.`;
    }));
  }
}

export function renderMaintenance(cluster) {
  render(byId("transfers"), transfers(cluster), hints(cluster));
  if (!cluster.repair) return;
  render(byId("repair"), repair(cluster.repair));
  render(byId("tombstones"), tombstones(cluster.repair));
}

export function renderEvents({ events }) {
  const items = events.map(({ time, message, level }) => html("li", {},
    html("time", { datetime: time, title: format.date(time) }, format.clock(time)),
    html("span", { class: level === "warning" && "tinted warning" }, message)));
  render(byId("events"), items.length > 0 ? html("ol", { class: "events" }, items) : empty("No events yet."));
}

/** Returns the progress of each member that receives partitions or is leaving. */
export function transfers(cluster) {
  const moving = cluster.members.filter((member) => member.partitionsMissing > 0 || member.state === "leaving");
  if (moving.length === 0) return empty("No partitions are moving.");
  const others = moving.length - transferLimit;
  return html("ul", { class: "rows" },
    moving.slice(0, transferLimit).map((member) => transfer(member, cluster)),
    others > 0 && html("li", { class: "quiet" }, `and ${format.count(others, "other member")}`));
}

function transfer(member, cluster) {
  const isLeaving = member.state === "leaving";
  const left = isLeaving ? member.partitionsHeld :
    Math.max(member.partitionsMissing - (member.partitionsCopied ?? 0), 1);
  const total = Math.max(member.partitionsToMove ?? 0, left, 1);
  const streams = cluster.status.transfers.filter(({ from, to }) => (isLeaving ? from : to) === member.id);
  const running = streams.filter((stream) => cluster.isRunning(stream));
  const peers = (some) => format.list(some.map(({ from, to }) => cluster.name(isLeaving ? to : from)).sort(byName));
  const times = running.map((stream) => stream.etaSeconds).filter(Number.isFinite);
  const bytesLeft = sum(streams, (stream) => stream.bytesTotal - stream.bytes);
  const facts = [
    `${format.count(isLeaving ? left : member.partitionsMissing, "partition")} to complete`,
    bytesLeft > 0 && `${format.bytes(bytesLeft)} left`,
    running.length > 0 && !isLeaving && member.inboundRate && `${format.bytes(member.inboundRate)}/s`,
  ];
  const [verb, preposition] = isLeaving ? ["hands off", "to"] : ["receives", "from"];
  const eta = times.length > 0 ? `about ${format.duration(Math.max(...times))}` : "no estimate yet";
  const outlook = streams.length > 0 && running.length === 0 ? `waiting for ${peers(streams)}` : eta;
  return html("li", {},
    html("span", {}, html("b", {}, member.name), ` ${verb} `, running.length > 0 && `${preposition} ${peers(running)}`),
    html("span", {}, member.reachable ? outlook : "stalled: it is down"),
    html("progress", { value: total - left, max: total, "aria-label": `Progress of ${member.name}` }),
    html("small", { class: "full" }, facts.filter(Boolean).join(" · ")));
}

function hints({ members }) {
  const keepers = members.filter((member) => member.hintsPending > 0).map((member) => member.name);
  if (keepers.length === 0) return empty("No hints are waiting.");
  const count = format.count(sum(members, (member) => member.hintsPending), "write");
  return html("p", {}, `${format.subject(keepers, "keeps", "keep")} ${count} for owners that have missed them.`);
}

const namesOf = (reports, condition) => reports.filter(condition).map((report) => report.name);

/** Returns a list of [title, value, color], without the entries that lack a value. */
function facts(entries) {
  return html("ul", { class: "rows" }, entries.filter(([, value]) => value).map(([title, value, color]) =>
    html("li", {},
      html("span", { class: "quiet" }, title),
      html("span", { class: color && `tinted ${color}` }, value))));
}

function repair({ members, divergentKeys, partitions, asOfSeconds, unreported }) {
  const total = (name) => sum(members, (report) => report[name]);
  const isCompared = asOfSeconds !== undefined;
  const divergence = `${format.number(divergentKeys)} in ${format.count(partitions.length, "partition")}`;
  const [compared, read] = ["repairedKeys", "readRepairs"].map(total).map(format.number);
  const scrub = Math.min(...members.map((report) => report.scrubPercent));
  return facts([
    divergentKeys > 0 ? ["Divergent keys", divergence, "warning"] : ["Divergent keys", isCompared ? "none" : "none found so far"],
    ["All owners compared", isCompared ? `within the last ${format.duration(asOfSeconds)}` : "not yet"],
    ["Comparisons to do", total("pendingComparisons") > 0 && format.number(total("pendingComparisons"))],
    ["Repaired", `${compared} by comparisons, ${read} by reads`],
    ["Slowest scrub", `${format.number(scrub)} % of its pass`],
    ["Paused at", format.list(namesOf(members, (report) => report.paused)), "warning"],
    ["No report from", format.list(unreported), "warning"],
  ]);
}

function tombstones({ members, tombstones, reapBlockedBy, quarantined }) {
  const quarantine = `${format.count(quarantined, "key")}; toystore quarantine lists them`;
  return facts([
    ["To reap, in all copies", format.number(tombstones)],
    reapBlockedBy.length > 0 ? ["Waiting for", format.list(reapBlockedBy), "warning"] : ["Waiting for", "no member"],
    ["Reaped", format.count(sum(members, (report) => report.reaping.reapedKeys), "key")],
    quarantined > 0 ? ["Quarantine", quarantine, "warning"] : ["Quarantine", "empty"],
    ["Paused at", format.list(namesOf(members, (report) => report.reaping.paused)), "warning"],
    ["Revalidating", format.list(namesOf(members, (report) => report.reaping.revalidating)), "warning"],
  ]);
}

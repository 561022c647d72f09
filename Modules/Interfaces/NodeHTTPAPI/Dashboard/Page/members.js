// The table of members. Those that need attention come first.

import { trend } from "./charts.js";
import { byName } from "./cluster.js";
import { badge, byId, dot, empty, html, render, table } from "./dom.js";
import * as format from "./format.js";

/** By how much a clock may be off, in milliseconds, as in the node. */
const clockTolerance = 1000;

export function renderMembers(cluster) {
  const filter = byId("filter").value.trim().toLowerCase();
  const matches = (member) =>
    [member.name, member.zone, member.address, state(member)].some((text) => text.toLowerCase().includes(filter));
  const urgency = (member) => (!member.reachable ? 2 : member.state !== "up" ? 1 : 0);
  const members = cluster.members.filter(matches).sort((a, b) => urgency(b) - urgency(a) || byName(a.name, b.name));
  render(byId("members"), members.length > 0
    ? table(columns(cluster), members, (member) => ({ "data-member": member.id }))
    : empty("No member matches the filter."));
}

const state = (member) => (member.reachable ? member.state : "down");
const detail = (text) => (text ? html("small", {}, text) : null);

function columns(cluster) {
  const reported = (title, cell) =>
    ({ title, numeric: true, cell: (member) => (member.answered ? cell(member) : "–") });
  const history = (title, valueOf, formatValue) => reported(title, (member) => {
    const series = cluster.samples.map(({ time, loads }) => ({ time, value: valueOf(loads.get(member.id) ?? {}) }));
    return trend(series, cluster.color(member.id), formatValue);
  });
  return [
    { title: "Member", cell: (member) => name(member, cluster) },
    { title: "State", cell: condition },
    { title: "Zone", cell: (member) => format.shortened(member.zone, 24) || "–" },
    { title: "Weight", numeric: true, cell: (member) => format.number(member.weight) },
    { title: "Partitions", numeric: true, cell: partitions },
    reported("Keys", (member) => format.roughly(member.keys)),
    reported("Data", (member) =>
      [format.bytes(member.bytes), detail(member.diskBytes > 0 && `${format.bytes(member.diskBytes)} on disk`)]),
    reported("Free", (member) => (member.freeBytes === undefined ? "–" : format.bytes(member.freeBytes))),
    reported("Hints", (member) =>
      html("span", { class: member.hintsPending > 0 && "tinted warning" }, format.roughly(member.hintsPending))),
    history("Requests", (load) => load.gets + load.puts, format.rate),
    history("p99", (load) => load.p99, format.latency),
  ];
}

function name(member, cluster) {
  return [
    dot(cluster.color(member.id)),
    html("b", { title: member.id }, member.name),
    member.id === cluster.status.self && html("span", { class: "quiet" }, " this node"),
    detail(`${member.address} · ${member.version}`),
  ];
}

function condition(member) {
  const color = { up: "good", down: "bad", waiting: "neutral" }[state(member)] ?? "busy";
  const remarks = [
    member.downSeconds !== undefined && `for ${format.duration(member.downSeconds)}`,
    !member.reachable && member.state !== "up" && member.state,
    member.heldBack && "held back",
    Math.abs(member.clockOffsetMilliseconds) > clockTolerance &&
      `clock off by ${format.duration(Math.abs(member.clockOffsetMilliseconds) / 1000)}`,
  ];
  return [badge(color, state(member)), detail(remarks.filter(Boolean).join(", "))];
}

function partitions(member) {
  const missing = member.partitionsMissing ?? 0;
  const surplus = member.partitionsHeld - (member.partitionsOwned - missing);
  return [
    format.number(member.partitionsOwned),
    detail(missing > 0 && `${format.number(missing)} to receive`),
    detail(surplus > 0 && `${format.number(surplus)} to hand off`),
  ];
}

// The top of the overview: the cluster's health in a sentence, what needs attention, and the main figures.

import { sum } from "./cluster.js";
import { byId, dot, html, render } from "./dom.js";
import * as format from "./format.js";

export function renderSummary(cluster) {
  const { status } = cluster;
  const [color, sentence] = headline(cluster);
  document.title = `${sentence} · ${status.cluster}`;
  render(byId("headline"), dot(color), sentence);
  render(byId("identity"), `Cluster ${status.cluster}, as ${cluster.name(status.self)} sees it`);
  const archive = status.standby ? describeStandby(status.standby) : status.archive && describeArchive(status.archive);
  byId("archive").hidden = !archive;
  render(byId("archive"), archive ?? "");
  render(byId("notes"), notes(cluster).map(([color, text]) => html("li", { class: color }, text)));
  render(byId("figures"), figures(cluster).map(([title, value, detail, color]) =>
    html("div", { class: color }, html("dt", {}, title), html("dd", {}, value), html("dd", {}, detail))));
}

function describeArchive({ place, window: span, lastPoint }) {
  const subject = place ? `The archive in ${place}` : "The archive";
  if (!lastPoint) return `${subject} has no known point.`;
  const extent = span ? `restores ${format.date(span.from)} to ${format.date(span.to)}` : "has no whole point yet";
  const age = `was current ${format.duration(lastPoint.ageSeconds)} ago`;
  const gaps = span?.gaps ? ", with gaps" : "";
  return `${subject} ${extent}${gaps}. Its last point ${lastPoint.whole ? age : `is partial, and ${age}`}.`;
}

function describeStandby({ place, lagSeconds, followerHeard }) {
  const role = `This cluster is a standby${place ? ` of ${place}` : ""}`;
  if (followerHeard === undefined) return `${role}. Its progress is not known.`;
  const lag = lagSeconds === undefined ? "without a whole point yet" : `${format.duration(lagSeconds)} behind`;
  return `${role}, ${lag}. ${followerHeard ? "A" : "No"} follower is heard.`;
}

const names = (cluster, condition) => cluster.members.filter(condition).map((member) => member.name);

/** The node judges the health. These are only the words and colors for the kinds of its problems. */
const headlines = {
  split: "The cluster is split",
  quorum: "Some keys have no quorum",
  storage: "A member cannot accept writes",
  damage: "Records are damaged",
  unreachable: "A member does not answer",
  unready: "A member is not ready",
  stuck: "A change of members is stuck",
  reaping: "Reaping has stopped",
  quarantine: "Keys are in a quarantine",
  archive: "The archive needs attention",
  standby: "The standby has no follower",
};
const color = ({ kind }) => (["split", "quorum", "storage", "damage"].includes(kind) ? "bad" : "warning");

function headline(cluster) {
  const cut = (cluster.status.sites ?? []).filter((site) => !site.reachable).map((site) => site.name);
  if (cut.length > 0) return ["bad", `The ${cut.length === 1 ? "site" : "sites"} ${format.list(cut)} cannot be reached`];
  const down = names(cluster, (member) => !member.reachable);
  const [change] = ["joining", "leaving", "waiting"].flatMap((state) => {
    const members = names(cluster, (member) => member.reachable && member.state === state);
    return members.length > 0 ? [`${format.subject(members, "is", "are")} ${state}`] : [];
  });
  if (down.length > 0) return ["bad", `${format.subject(down, "is", "are")} down${change ? `, and ${change}` : ""}`];
  const problems = cluster.status.problems;
  const urgent = problems.find((problem) => problem.kind !== "moving");
  if (urgent) return [color(urgent), headlines[urgent.kind] ?? "The cluster needs attention"];
  if (change) return ["busy", change];
  if (problems.length > 0) return ["busy", "Partitions are moving"];
  const count = cluster.members.length;
  return ["good", count === 1 ? "The only member is up" : `All ${count} members are up`];
}

function notes({ status }) {
  const problems = status.problems.filter((problem) => problem.kind !== "moving");
  const others = (status.notes ?? []).filter((note) => !problems.some((problem) => problem.message === note));
  return [...problems.map((problem) => [color(problem), problem.message]), ...others.map((note) => ["warning", note])];
}

function figures(cluster) {
  const { members, repair, status } = cluster;
  const total = (name) => sum(members, (member) => member[name]);
  const reachable = members.filter((member) => member.reachable).length;
  const hints = total("hintsPending");
  // By the partitions of the members that have reported, so that one that is down does not change the figure.
  const reported = sum(members, (member) => (member.answered ? member.partitionsHeld : 0));
  const keys = (total("keys") * status.partitions) / reported;
  const zones = cluster.zones.length > 1 ? `up, in ${cluster.zones.length} zones` : "can be reached";
  const disk = total("diskBytes") > 0 ? `${format.bytes(total("diskBytes"))} on disk` : "in all copies";
  return [
    ["Members", `${reachable} of ${members.length}`, zones, reachable < members.length && "bad"],
    ["Plain keys, estimated", format.roughly(keys), `${format.roughly(total("keys"))} copies reported`],
    ["Data", format.bytes(total("bytes")), disk],
    ["Hints", format.roughly(hints), "to deliver", hints > 0 && "warning"],
    ...repairFigures(repair),
    ...(status.sites ?? []).map(siteFigure),
  ];
}

function siteFigure({ name, reachable, pendingWrites, behindSeconds, predatesRestart, allReported }) {
  const title = `Site ${name}, behind`;
  const tone = reachable ? pendingWrites > 0 && "warning" : "bad";
  if (!allReported && pendingWrites === 0) return [title, "–", "not all members have reported", tone];
  if (predatesRestart && pendingWrites === 0) return [title, "–", "not compared since a restart", tone];
  const isWhole = allReported && !predatesRestart;
  const time = `${isWhole ? "" : "≥ "}${format.duration(behindSeconds)}`;
  return [title, time, `${isWhole ? "" : "at least "}${format.count(pendingWrites, "write")} waiting`, tone];
}

function repairFigures(repair) {
  if (!repair) return ["Divergent keys", "Tombstones"].map((title) => [title, "–", "for administrators"]);
  const age = repair.asOfSeconds === undefined ? "not all compared" : `${format.duration(repair.asOfSeconds)} ago`;
  return [
    ["Divergent keys", format.roughly(repair.divergentKeys), age, repair.divergentKeys > 0 && "warning"],
    ["Tombstones", format.roughly(repair.tombstones), "to reap"],
  ];
}

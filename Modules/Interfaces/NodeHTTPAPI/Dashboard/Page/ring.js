// The ring as a picture. Each partition is a thin slice, with its first owner outside and the others further in.
// Positions on the circle are in turns, clockwise from the top.

import { byId, dot, html, render, svg } from "./dom.js";
import * as format from "./format.js";

const radius = { inner: 100, firstOwner: 128, outer: 152, zones: 159, labels: 172 };
/** With more members or transfers than these, the picture would be a tangle. */
const labelLimit = 16;
const flowLimit = 24;

export class RingPicture {
  #cluster;
  #element = byId("ring");
  #isByOwner = true;
  /** The partitions in the order in which they are drawn. */
  #slices = [];
  /** The member that stands out, and the slice under the pointer. */
  #member = null;
  #slice = null;

  constructor(cluster) {
    this.#cluster = cluster;
    byId("ring-order").addEventListener("change", ({ target }) => {
      this.#isByOwner = target.value === "owner";
      this.render();
    });
    this.#element.addEventListener("pointermove", (event) => this.#point(event));
    this.#element.addEventListener("pointerleave", () => this.highlight(null));
  }

  /** Makes a member stand out, or none. */
  highlight(member, slice = null) {
    if (member === this.#member && slice?.partition === this.#slice?.partition) return;
    [this.#member, this.#slice] = [member, slice];
    this.render();
  }

  render() {
    const cluster = this.#cluster;
    if (!cluster.ring) return;
    this.#slices = this.#order();
    const shares = this.#isByOwner ? runs(this.#slices, (slice) => slice.owners[0]) : [];
    this.#element.ariaLabel =
      `A ring of ${format.count(this.#slices.length, "partition")}; the table of members has their shares`;
    render(this.#element,
      svg("g", {}, this.#tracks().map((track, rank) => this.#arcs(track, rank))),
      svg("g", {}, this.#isByOwner ? this.#zones() : this.#divergence()),
      svg("g", {}, this.#labels(shares)),
      svg("g", {}, this.#flows(shares)),
      this.#center());
    render(byId("ring-legend"), this.#legend().map(([color, text]) => html("li", {}, dot(color), text)));
    render(byId("ring-caption"), "First owners are outside, the other replicas further in. ",
      this.#isByOwner ? "Thin arcs are zones, arrows transfers." : "Marks are divergent partitions.");
  }

  #order() {
    const slices = this.#cluster.ring.owners.map((owners, partition) => ({ owners, partition }));
    if (!this.#isByOwner) return slices;
    const places = new Map(this.#cluster.members.map((member, index) => [member.id, index]));
    return slices.sort((a, b) => {
      const rank = a.owners.findIndex((id, index) => id !== b.owners[index]);
      return rank < 0 ? 0 : places.get(a.owners[rank]) - places.get(b.owners[rank]);
    });
  }

  /** Returns the inner and the outer radius for each place in the preference list. */
  #tracks() {
    const count = this.#slices[0].owners.length;
    const width = (radius.firstOwner - radius.inner) / (count - 1);
    const edge = (rank) => radius.firstOwner - rank * width;
    return Array.from({ length: count }, (_, rank) =>
      rank === 0 ? [radius.firstOwner, radius.outer] : [edge(rank), edge(rank - 1) - Math.min(2, width / 2)]);
  }

  /** Draws one path for each color, however many partitions there are. */
  #arcs([inner, outer], rank) {
    const paths = new Map();
    for (const { value: id, from, to } of runs(this.#slices, (slice) => slice.owners[rank])) {
      if (!id) continue;
      const emphasis = this.#member ? (id === this.#member ? "" : "faded") : rank > 0 ? "later" : "";
      const style = `arcs ${this.#cluster.color(id)} ${emphasis}`;
      const gap = this.#isByOwner && to - from > 0.004 ? 0.001 : 0;
      paths.set(style, (paths.get(style) ?? "") + arc((inner + outer) / 2, from + gap, to - gap));
    }
    return [...paths].map(([style, d]) => svg("path", { class: style, d, "stroke-width": outer - inner }));
  }

  #zones() {
    const cluster = this.#cluster;
    const zones = runs(this.#slices, (slice) => cluster.member(slice.owners[0])?.zone);
    return zones.length > 1 && zones.map(({ from, to }) =>
      svg("path", { class: "arcs neutral later", d: arc(radius.zones, from + 0.005, to - 0.005) }));
  }

  #divergence() {
    const count = this.#slices.length;
    const marks = (this.#cluster.repair?.partitions ?? []).map(({ partition }) =>
      arc(radius.zones, partition / count, partition / count + Math.max(1 / count, 0.002)));
    return svg("path", { class: "arcs warning", d: marks.join(""), "stroke-width": 8 });
  }

  /** Names the members or, if they are too many, their zones. */
  #labels(shares) {
    const cluster = this.#cluster;
    if (!this.#isByOwner) return [];
    if (!cluster.colorsZones && shares.length <= labelLimit) {
      return shares.map((share) =>
        label(share, cluster.name(share.value), cluster.color(share.value) === "bad" && "tinted bad"));
    }
    const zones = runs(this.#slices, (slice) => cluster.member(slice.owners[0])?.zone ?? "");
    return zones.length <= labelLimit ? zones.map((zone) => label(zone, zone.value)) : [];
  }

  #flows(shares) {
    const middles = new Map(shares.map((share) => [share.value, (share.from + share.to) / 2]));
    const transfers = this.#cluster.status.transfers.filter((transfer) =>
      this.#cluster.isRunning(transfer) && middles.has(transfer.from) && middles.has(transfer.to));
    return transfers.slice(0, flowLimit).map((transfer) => {
      const [from, to] = [middles.get(transfer.from), middles.get(transfer.to)];
      const [tip, base] = [radius.inner - 2, radius.inner - 11];
      const corners = [point(tip, to), point(base, to - 0.008), point(base, to + 0.008)];
      return svg("g", { class: this.#cluster.color(transfer.to) },
        svg("path", { class: "flow", d: `M${point(tip, from)}Q0,0 ${point(base, to)}` }),
        svg("path", { class: "arrowhead", d: `M${corners.join(" ")}` }));
    });
  }

  #center() {
    const cluster = this.#cluster;
    const member = cluster.member(this.#member);
    let lines = [format.number(this.#slices.length), "partitions", format.count(cluster.ring.replicas, "replica")];
    if (member) {
      const detail = this.#slice ? `partition ${this.#slice.partition}` : `weight ${member.weight}`;
      lines = [format.shortened(member.name, 12), `owns ${format.number(member.partitionsOwned)}`, detail];
    }
    return svg("g", { class: "center" },
      lines.map((line, index) => svg("text", { class: index ? "small" : "large", y: [-16, 9, 26][index] }, line)));
  }

  /** Explains the colors that the labels do not. */
  #legend() {
    const cluster = this.#cluster;
    if (cluster.colorsZones) {
      const zones = cluster.zones.slice(0, labelLimit).map((zone) => [cluster.zoneColor(zone), zone || "no zone"]);
      return cluster.members.every((member) => member.reachable) ? zones : [...zones, ["bad", "down"]];
    }
    if (cluster.members.length > labelLimit) return [];
    return cluster.members.filter((member) => member.partitionsOwned > 0).map((member) =>
      [cluster.color(member.id), member.zone ? `${member.name} (${member.zone})` : member.name]);
  }

  #point(event) {
    if (this.#slices.length === 0) return;
    const { x, y } = new DOMPoint(event.clientX, event.clientY).matrixTransform(this.#element.getScreenCTM().inverse());
    const distance = Math.hypot(x, y);
    const rank = this.#tracks().findIndex(([inner, outer]) => distance >= inner - 1 && distance <= outer + 1);
    const turn = (Math.atan2(x, -y) / (2 * Math.PI) + 1) % 1;
    const slice = rank < 0 ? null : this.#slices[Math.floor(turn * this.#slices.length)];
    this.highlight(slice?.owners[rank] ?? null, slice);
  }
}

/** Joins neighboring slices that have the same value. */
function runs(slices, valueOf) {
  const runs = [];
  slices.forEach((slice, index) => {
    const value = valueOf(slice);
    if (index === 0 || runs.at(-1).value !== value) runs.push({ value, from: index / slices.length });
    runs.at(-1).to = (index + 1) / slices.length;
  });
  return runs;
}

function point(distance, turn) {
  const angle = 2 * Math.PI * turn;
  return [distance * Math.sin(angle), -distance * Math.cos(angle)].map((coordinate) => coordinate.toFixed(2));
}

/** Returns the path of an arc. It has two halves, because SVG cannot draw a full circle as one arc. */
function arc(distance, from, to) {
  const half = (end) => `A${distance},${distance} 0 0 1 ${point(distance, end)}`;
  return `M${point(distance, from)}${half((from + to) / 2)}${half(to)}`;
}

function label({ from, to }, text, style) {
  const [x, y] = point(radius.labels, (from + to) / 2);
  const anchor = Math.abs(x) < 20 ? "middle" : x > 0 ? "start" : "end";
  return svg("text", { x, y, "text-anchor": anchor, class: style }, format.shortened(text, 10));
}

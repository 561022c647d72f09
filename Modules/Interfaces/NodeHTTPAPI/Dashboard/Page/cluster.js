// What the page knows of the cluster: the latest status, the ring, recent events, and the load over time.

/** How long samples of the load are kept, in milliseconds. */
const historyLength = 5 * 60_000;
const eventLimit = 100;
const colorCount = 8;
export const byName = new Intl.Collator("en", { numeric: true }).compare;

export const sum = (items, value) => items.reduce((total, item) => total + (value(item) ?? 0), 0);

export class Cluster {
  /** The documents of /v1/cluster, /v1/repair and /v1/ring. Only an administrator gets `repair`. */
  status = null;
  repair = null;
  ring = null;
  /** The members that have neither left nor were removed, by zone and name. */
  members = [];
  zones = [];
  /** For each status, its `time` and the `loads` of the members by ID; oldest first. */
  samples = [];
  /** Newest first. */
  events = [];
  #records = new Map();
  #colors = new Map();

  addStatus({ time, cluster, repair }) {
    this.#addSample(Date.parse(time), cluster.members);
    this.status = cluster;
    this.repair = repair;
    this.#records = new Map(cluster.members.map((member) => [member.id, member]));
    this.members = cluster.members
      .filter((member) => member.state !== "left" && member.state !== "removed")
      .sort((a, b) => byName(a.zone, b.zone) || byName(a.name, b.name));
    this.zones = [...new Set(this.members.map((member) => member.zone))];
    this.#colors = new Map(this.members.map((member, index) =>
      [member.id, this.colorsZones ? this.zones.indexOf(member.zone) : index]));
  }

  addEvent(event) {
    // The ring changes with every step of a transfer, which would push everything else out of sight.
    const others = this.events.filter((old) => event.kind !== "ring-changed" || old.kind !== event.kind);
    this.events = [event, ...others].slice(0, eventLimit);
  }

  member(id) {
    return this.#records.get(id);
  }

  name(id) {
    return this.member(id)?.name ?? id.slice(0, 8);
  }

  /** Whether both ends of a transfer can be reached. */
  isRunning({ from, to }) {
    return [from, to].every((id) => this.member(id)?.reachable);
  }

  /** Whether colors stand for zones, because there are too many members to tell apart. */
  get colorsZones() {
    return this.members.length > colorCount && this.zones.length > 1;
  }

  /** Returns the class that gives a member its color. */
  color(id) {
    if (!this.#colors.has(id)) return "neutral";
    return this.member(id).reachable ? `color-${this.#colors.get(id) % colorCount}` : "bad";
  }

  zoneColor(zone) {
    return `color-${this.zones.indexOf(zone) % colorCount}`;
  }

  /** A text that changes with the owners. The epoch would also change with every step of a transfer. */
  get placement() {
    return JSON.stringify(this.members.map((member) =>
      [member.id, member.state, member.zone, member.weight, member.partitionsOwned]));
  }

  #addSample(time, members) {
    const last = this.samples.at(-1);
    if (last?.time === time) return;
    const loads = new Map();
    for (const { id, load } of members.filter((member) => member.load)) {
      const before = last?.time < time ? this.member(id)?.load : undefined;
      // A count that has fallen belongs to a new process.
      const rate = (name) =>
        before && load[name] >= before[name] ? ((load[name] - before[name]) * 1000) / (time - last.time) : undefined;
      const [gets, puts, failures] = ["gets", "puts", "failures"].map(rate);
      loads.set(id, { gets, puts, failures, p50: load.p50Microseconds, p99: load.p99Microseconds });
    }
    const kept = this.samples.filter((sample) => sample.time < time && sample.time >= time - historyLength);
    this.samples = [...kept, { time, loads }];
  }
}

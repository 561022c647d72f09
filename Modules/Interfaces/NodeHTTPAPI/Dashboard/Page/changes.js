// Changes to the membership: collect them, see what they would move, commit them, and watch the transfers.

import * as api from "./api.js";
import { attempt, byId, empty, html, onSubmit, render, table } from "./dom.js";
import * as format from "./format.js";
import { transfers } from "./maintenance.js";

const inState = (...states) => (member) => states.includes(member.state);

/** The kinds of changes. `field` is the input that a kind needs besides the member. */
const kinds = {
  weight: {
    title: "Set weight", field: "weight",
    help: "The member's share of the partitions follows its weight, which is normally 100.",
    change: (member, weight) => ({ weight: Number(weight), of: member }),
    describe: (name, weight) => `Give ${name} the weight ${weight}`,
  },
  zone: {
    title: "Set zone", field: "zone",
    help: "The owners of a partition are in different zones if possible.",
    change: (member, zone) => ({ zone, of: member }),
    describe: (name, zone) => `Move ${name} to the zone “${zone}”`,
  },
  admit: {
    title: "Admit", appliesTo: inState("waiting"),
    help: "A member that was started with --join manual gets its share of the data.",
    change: (member) => ({ admit: member }),
    describe: (name) => `Admit ${name}`,
  },
  leave: {
    title: "Leave", appliesTo: inState("waiting", "joining", "up"),
    help: "A running member hands over its data, and leaves.",
    change: (member) => ({ leave: member }),
    describe: (name) => `Let ${name} leave`,
  },
  stay: {
    title: "Cancel leaving", appliesTo: inState("leaving"),
    help: "A member that is leaving stays, if it has not left yet.",
    change: (member) => ({ stay: member }),
    describe: (name) => `Let ${name} stay`,
  },
  remove: {
    title: "Remove",
    help: "A member that has failed is removed for good, and the others restore its copies.",
    change: (member) => ({ remove: member }),
    describe: (name) => `Remove ${name} for good`,
  },
  replace: {
    title: "Replace", field: "with",
    help: "A member that is waiting or joining gets exactly the partitions of another.",
    change: (member, replacement) => ({ replace: member, with: replacement }),
    describe: (name, replacement) => `Replace ${name} with ${replacement}`,
  },
};

export class ChangesView {
  #cluster;
  #fields = byId("change").elements;
  /** The changes with their descriptions, and the node's plan for exactly these. */
  #entries = [];
  #plan = null;

  constructor(cluster) {
    this.#cluster = cluster;
    render(this.#fields.kind, Object.entries(kinds).map(([value, { title }]) => html("option", { value }, title)));
    this.#fields.kind.addEventListener("change", () => this.render());
    onSubmit(byId("change"), () => this.#replan([...this.#entries, this.#entry()]));
    onSubmit(byId("plan"), () => this.#act(() => this.#commit()));
    byId("plan").addEventListener("click", ({ target }) => {
      if (!target.dataset.drop) return;
      byId("plan").focus();
      this.#replan(this.#entries.toSpliced(Number(target.dataset.drop), 1));
    });
    this.#renderPlan();
  }

  render() {
    const kind = kinds[this.#fields.kind.value];
    for (const name of ["weight", "zone", "with"]) {
      this.#fields[name].disabled = this.#fields[name].parentElement.hidden = name !== kind.field;
    }
    this.#offer(this.#fields.member, kind.appliesTo ?? (() => true));
    this.#offer(this.#fields.with, inState("waiting", "joining"));
    render(byId("change-help"), kind.help);
    if (this.#cluster.status) render(byId("progress"), transfers(this.#cluster));
  }

  /** Lists members in a menu. If the list changes, the choice must not pass to another member. */
  #offer(menu, condition) {
    const chosen = menu.value;
    const members = this.#cluster.members.filter(condition);
    render(menu,
      html("option", { value: "" }, members.length > 0 ? "Choose…" : "None qualifies"),
      members.map(({ id, name, reachable }) => html("option", { value: id }, reachable ? name : `${name} (down)`)));
    const value = members.some(({ id }) => id === chosen) ? chosen : "";
    if (menu.value !== value) menu.value = value;
  }

  #entry() {
    const kind = kinds[this.#fields.kind.value];
    const member = this.#fields.member.value;
    const value = this.#fields[kind.field]?.value;
    const shownValue = kind.field === "with" ? this.#cluster.name(value) : value;
    return { change: kind.change(member, value), text: kind.describe(this.#cluster.name(member), shownValue) };
  }

  #act(action) {
    attempt(byId("plan-outcome"), () => action().finally(() => this.#renderPlan()));
  }

  #replan(entries) {
    this.#act(async () => {
      this.#plan = entries.length > 0 ? await api.plan(entries.map(({ change }) => change)) : null;
      this.#entries = entries;
    });
  }

  async #commit() {
    try {
      await api.commit(this.#plan.plan, new FormData(byId("plan")).getAll("force"));
    } catch (error) {
      // If the members have changed meanwhile, the operator has to review the new plan.
      this.#plan = error.problem?.plan ?? this.#plan;
      throw error;
    }
    const texts = this.#entries.map(({ text }) => text);
    [this.#entries, this.#plan] = [[], null];
    byId("plan").focus();
    return `Committed: ${texts.join(". ")}.`;
  }

  #renderPlan() {
    const plan = this.#plan;
    // New elements, so that a risk that was accepted for one plan is not accepted for the next.
    byId("plan-content").replaceChildren();
    if (!plan) return render(byId("plan-content"), empty("No changes are planned."));
    render(byId("plan-content"),
      html("ul", { class: "rows" }, this.#entries.map(({ text }, index) => html("li", {},
        html("b", {}, text),
        html("button", { type: "button", "data-drop": index, "aria-label": `Drop: ${text}` }, "Drop")))),
      html("p", {}, consequences(plan)),
      plan.moves.length > 0 && html("div", { class: "scroll short", tabindex: 0 }, this.#moves(plan.moves)),
      html("ul", { class: "notes" }, plan.warnings.map((warning) => html("li", { class: "warning" }, warning))),
      plan.refused?.map(({ risk, detail }) => html("label", { class: "check" },
        html("input", { type: "checkbox", name: "force", value: risk, required: "" }),
        html("span", { class: "tinted bad" }, `I accept that ${detail}.`))),
      html("div", { class: "fields" }, html("button", { class: "primary" }, "Commit")));
  }

  #moves(moves) {
    return table([
      { title: "From", cell: (move) => this.#cluster.name(move.from) },
      { title: "To", cell: (move) => this.#cluster.name(move.to) },
      { title: "Partitions", numeric: true, cell: (move) => format.number(move.partitions) },
      { title: "Size", numeric: true, cell: (move) => format.bytes(move.bytes) },
    ], moves);
  }
}

function consequences({ moves, bytesTotal, etaSeconds, failuresTolerated }) {
  if (moves.length === 0) return "No partitions would move.";
  const time = etaSeconds === undefined ? "" : ` in about ${format.duration(etaSeconds)}`;
  const safety = failuresTolerated > 0
    ? `every key survives the loss of ${format.count(failuresTolerated, "member")}`
    : "the loss of one member's data can lose keys";
  return `${format.bytes(bytesTotal)} would move${time}. Meanwhile, ${safety}.`;
}

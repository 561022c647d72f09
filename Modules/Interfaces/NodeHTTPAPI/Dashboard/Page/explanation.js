// Where a key lives, what each replica has of it, and why a read returns what it returns.

import { badge, html } from "./dom.js";
import * as format from "./format.js";

const states = {
  current: ["good", "current"],
  behind: ["warning", "behind"],
  missing: ["warning", "no copy"],
  damaged: ["bad", "damaged"],
  unknown: ["bad", "no answer"],
};
const roles = { owner: "owner", receiving: "owner, still receiving", holder: "former owner", fallback: "fallback" };

/** Returns the elements for the documents of /v1/locate and /v1/explain. */
export function describeReplicas(location, explanation) {
  const fallbacks = location.fallbacks.map((fallback) => fallback.name);
  return [
    html("p", {}, reasons(explanation).filter(Boolean).join(" ")),
    html("ul", { class: "rows" }, explanation.replicas.map(replica)),
    html("p", { class: "caption" }, `Token ${location.token} is in partition ${location.partition}. `,
      fallbacks.length > 0 && `If an owner is down, writes go to ${format.list(fallbacks)}, in this order.`),
  ];
}

function replica({ name, role, state, versions, hintsFor, register }) {
  return html("li", {},
    html("span", {}, html("b", {}, name), html("span", { class: "quiet" }, ` ${roles[role] ?? role}`)),
    badge(...(states[state] ?? ["neutral", state])),
    versions.map((each) => version(each, "")),
    register && html("small", { class: "full" }, "promised ", html("code", {}, register.promise),
      register.vote && (register.hasVoted ? ", voted for " : ", has the earlier vote "),
      register.vote && html("code", {}, register.vote)),
    register?.hidden.map((each) => version(each, ", hidden by the vote")),
    hintsFor.length > 0 && html("small", { class: "full" }, `has a hint for ${format.list(hintsFor)}`));
}

function version({ dot, kind, bytes }, remark) {
  return html("small", { class: "full" },
    html("code", {}, dot), ` ${kind === "value" ? `value of ${format.bytes(bytes)}` : kind}${remark}`);
}

function reasons({ versions, replicas, quarantinedAt, reapBlockedBy }) {
  const inState = (...wanted) => replicas.filter(({ state }) => wanted.includes(state)).map(({ name }) => name);
  const [lagging, silent] = [inState("behind", "missing", "damaged"), inState("unknown")];
  const earlier = replicas.filter(({ isRegisterBehind }) => isRegisterBehind).map(({ name }) => name);
  return [
    verdict(versions),
    lagging.length > 0 && `${format.subject(lagging, "lacks", "lack")} writes until a read or a repair delivers them.`,
    earlier.length > 0 && `${format.subject(earlier, "has", "have")} all versions, but not the latest register.`,
    silent.length > 0 && `${format.subject(silent, "has", "have")} not answered, and may have other versions.`,
    reapBlockedBy.length > 0 && `The tombstone waits for ${format.list(reapBlockedBy)}.`,
    quarantinedAt.length > 0 && `No read returns the values in quarantine at ${format.list(quarantinedAt)}.`,
  ];
}

function verdict(versions) {
  const count = (kind) => versions.filter((version) => version.kind === kind).length;
  if (count("value") > 1) return `A read returns ${count("value")} siblings, which were written concurrently.`;
  if (count("value") === 1 && count("tombstone") > 0) return "A read returns a value that a delete did not see.";
  if (count("value") === 1) return "A read returns one value, which has replaced all earlier writes.";
  if (count("expired") > 0) return "A read finds nothing, because the value has expired.";
  if (count("tombstone") > 0) return "A read finds nothing, because the key was deleted.";
  return "A read finds nothing: the key was never written, or its tombstone was reaped.";
}

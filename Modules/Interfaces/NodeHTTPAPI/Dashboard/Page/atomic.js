// @ts-check
// The view of a key of the atomic Redis port. It reads one page at a time, and does not follow the key.

import * as api from "./api.js";
import { firstPage, go, isAtomic, linkTo, place, spelling } from "./bytes.js";
import { headline, pageLength } from "./collections.js";
import { byId, html, render, report } from "./dom.js";
import { ElementTable, enlarge, preview } from "./elements.js";
import * as format from "./format.js";

const previewLength = 10_000;
const elements = new ElementTable(byId("atomic-elements"));
const outcome = byId("atomic-outcome");

let loading = null;
/** The link of the key on the screen, and its value if that is a string. */
let shown = null;
let string = null;

export function setUpAtomicKeys() {
  // The place in a collection may be the cause of an error, for example if the key now has another type.
  byId("refresh-atomic").addEventListener("click", () => go(outcome.matches(".bad") ? firstPage : {}));
  byId("enlarge-atomic").addEventListener("click", () => enlarge(string));
  addEventListener("hashchange", followLink);
  followLink();
}

async function followLink() {
  loading?.abort();
  const { signal } = (loading = new AbortController());
  const here = place();
  byId("atomic").hidden = !here?.key || !isAtomic(here.db);
  if (byId("atomic").hidden) return;
  const link = linkTo({ db: here.db, key: here.key });
  if (shown !== link) {
    shown = link;
    show(null, here, "");
    report(outcome, "Loading…", "neutral");
    byId("lookup").scrollIntoView({ block: "nearest" });
  }
  try {
    const page = await api.atomicValue(here, pageLength, signal);
    if (signal.aborted) return;
    show(page, here, page.type === "none" ? "does not exist" : headline(page));
    report(outcome);
  } catch (error) {
    if (signal.aborted) return;
    show(null, here, "cannot be read");
    report(outcome, error.message, "bad");
  }
}

function show(page, here, summary) {
  string = page?.type === "string" ? page.rows[0][0] : null;
  const text = string && preview(string, previewLength);
  const expiry = page?.secondsLeft >= 0 ? `Expires in ${format.duration(page.secondsLeft)}` : "Does not expire";
  const facts = [expiry, text?.isBinary && "shown in hexadecimal", `read at ${format.clock(Date.now())}`];
  render(byId("atomic-title"), `“${format.shortened(spelling(here.key).name, 200)}” ${summary}`);
  render(byId("atomic-value"), page && page.type !== "none" && html("article", {},
    text && html("pre", { tabindex: 0 }, text.text),
    html("small", {}, facts.filter(Boolean).join(" · "))));
  byId("enlarge-atomic").hidden = !text?.isCut;
  elements.show(page, here);
}

// @ts-check
// Lists the keys with a prefix, as links. A listing reads all data, so it only goes on when the operator asks for more.

import * as api from "./api.js";
import { linkTo, spelling, toBytes } from "./bytes.js";
import { attempt, byId, fieldsOf, html, onSubmit, render } from "./dom.js";
import * as format from "./format.js";

const pageLength = 100;
/** A page may be empty. One click reads at most this many. */
const requestLimit = 20;

/** The prefix of the listing on the screen, and the cursor of its next page. */
let listing = null;

export function setUpListing() {
  const outcome = byId("listing-outcome");
  onSubmit(byId("listing"), () => attempt(outcome, () => {
    listing = { prefix: toBytes(fieldsOf("listing").prefix.value), next: "" };
    return showNext();
  }));
  byId("more").addEventListener("click", () => attempt(outcome, showNext));
}

async function showNext() {
  render(byId("listed"));
  const keys = [];
  let { next } = listing;
  for (let count = 0; count < requestLimit && next !== undefined && keys.length < pageLength; count += 1) {
    const page = await api.keys(listing.prefix, next, pageLength - keys.length);
    keys.push(...page.keys);
    next = page.next;
  }
  listing.next = next;
  render(byId("listed"), keys.map((key) =>
    html("li", {}, html("a", { href: linkTo(key) }, format.shortened(spelling(key).name, 200)))));
  byId("more").hidden = next === undefined;
  return `${format.count(keys.length, "key")}, ${next === undefined ? "and no more" : "and more may follow"}.`;
}

// Connects the views to the node's stream of events, and switches between them and the login.

import * as api from "./api.js";
import { setUpAtomicKeys } from "./atomic.js";
import { ChangesView } from "./changes.js";
import { renderCharts } from "./charts.js";
import { Cluster } from "./cluster.js";
import { setUpDatabases } from "./databases.js";
import { attempt, byId, dot, html, onSubmit, render, report } from "./dom.js";
import * as format from "./format.js";
import { setUpKeys } from "./keys.js";
import { setUpListing } from "./listing.js";
import { renderEvents, renderMaintenance, setUpMaintenance } from "./maintenance.js";
import { renderMembers } from "./members.js";
import { renderQueues } from "./queues.js";
import { RingPicture } from "./ring.js";
import { renderSummary } from "./summary.js";
import { setUpTables } from "./tables.js";
import { renderUsage } from "./usage.js";

const cluster = new Cluster();
const ring = new RingPicture(cluster);
const changes = new ChangesView(cluster);
/** The placement for which the ring was last requested. */
let requestedPlacement = null;
let isRenderScheduled = false;

/** Draws everything before the next frame: once for a burst of events, and not at all while the tab is hidden. */
function scheduleRender() {
  if (isRenderScheduled) return;
  isRenderScheduled = true;
  requestAnimationFrame(() => {
    isRenderScheduled = false;
    changes.render();
    if (!cluster.status || byId("overview-view").hidden) return;
    ring.render();
    renderCharts(cluster);
    renderUsage(cluster);
    renderQueues(cluster);
    renderMembers(cluster);
    renderMaintenance(cluster);
    renderEvents(cluster);
  });
}

async function updateRing() {
  const { placement } = cluster;
  if (placement === requestedPlacement) return;
  requestedPlacement = placement;
  const answer = await api.ring().catch(() => null);
  if (placement !== requestedPlacement) return;
  // Without an answer, the next status tries again.
  if (answer) cluster.ring = answer;
  else requestedPlacement = null;
  scheduleRender();
}

function showConnection(color, text) {
  document.body.classList.toggle("stale", color === "bad");
  render(byId("connection"), dot(color), text);
}

function showView() {
  // A dialog that is hidden with its view would still block the page.
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  const links = [...document.querySelectorAll("nav a")];
  const view = ({ hash }) => hash.slice(1).split(/[/?]/)[0];
  const current = links.find((link) => view(link) === view(location)) ?? links[0];
  for (const link of links) {
    link.ariaCurrent = link === current ? "page" : null;
    byId(`${view(link)}-view`).hidden = link !== current;
  }
  scheduleRender();
}

function showRefusal({ detail }) {
  byId("refusal").hidden = false;
  render(byId("refusal"), html("li", { class: "bad" }, `This page cannot read keys or change anything: ${detail}.`));
}

/** Replaces what only an administrator may see or do with a sentence that says so. */
function showLimits() {
  for (const element of document.querySelectorAll("[data-for]")) element.hidden = element.dataset.for !== "others";
}

/** Forgets the token. The page is loaded again, so that nothing remains of what the token has read. */
function logOut(reason) {
  api.logOut();
  history.replaceState({ reason }, "");
  location.reload();
}

function showLogin() {
  document.title = "Log in · Toystore";
  document.body.classList.add("logged-out");
  byId("login").hidden = false;
  byId("token").focus();
  if (history.state?.reason) report(byId("login-outcome"), `You were logged out: ${history.state.reason}.`, "bad");
  history.replaceState(null, "");
}

async function logIn() {
  const token = byId("token").value.trim();
  byId("token").select();
  // The browser would refuse to send other characters.
  if (!/^[!-~]+$/.test(token)) throw new Error("That is not a token. Paste only what toystore token create has printed.");
  await api.logIn(token).catch((error) => {
    if (api.isOfKind(error.problem, "unauthorized")) throw new Error(`Refused: ${error.problem.detail}.`);
    throw error.problem ? error : new Error("The token cannot be kept: allow this site to store data in the browser.");
  });
  location.reload();
}

/** Saves the description of the API, because a link cannot send the token. */
async function saveDescription() {
  const text = JSON.stringify(await api.description(), null, 2);
  const href = URL.createObjectURL(new Blob([text], { type: "application/json" }));
  html("a", { href, download: "openapi.json" }).click();
  URL.revokeObjectURL(href);
}

onSubmit(byId("login"), () => attempt(byId("login-outcome"), logIn));
byId("log-out").hidden = !api.token();
byId("log-out").addEventListener("click", () => logOut());
byId("description").addEventListener("click", (event) => {
  if (!api.token()) return;
  event.preventDefault();
  attempt(byId("description-outcome"), saveDescription);
});
api.loginNeeded.then(({ detail }) => (api.token() ? logOut(detail) : showLogin()));

addEventListener("hashchange", showView);
addEventListener("keydown", (event) => {
  if (!byId("login").hidden) return;
  if (event.key !== "/" || event.ctrlKey || event.metaKey || event.target.matches("input, textarea, select")) return;
  event.preventDefault();
  location.hash = byId("keys-link").hash;
  showView();
  byId("lookup").elements.key.focus();
  byId("lookup").elements.key.select();
});
byId("skip").addEventListener("click", (event) => {
  // The fragment has to keep naming the view.
  event.preventDefault();
  byId("main").focus();
});
byId("filter").addEventListener("input", scheduleRender);
byId("members").addEventListener("pointerover", ({ target }) =>
  ring.highlight(target.closest("[data-member]")?.dataset.member ?? null));
byId("members").addEventListener("pointerleave", () => ring.highlight(null));

setUpDatabases();
setUpKeys();
setUpAtomicKeys();
setUpListing();
setUpMaintenance();
setUpTables();
showView();
api.checkAccess().catch(({ problem }) => {
  if (problem.status === 403) showRefusal(problem);
});
api.follow({
  limited: showLimits,
  refused: showRefusal,
  opened() {
    // Every stream begins with the recent events.
    cluster.events = [];
  },
  status(status) {
    cluster.addStatus(status);
    showConnection("good", "Live");
    // At once, because the title of a hidden tab shows the health too.
    renderSummary(cluster);
    updateRing();
    scheduleRender();
  },
  event(event) {
    cluster.addEvent(event);
    scheduleRender();
  },
  lost() {
    const last = cluster.samples.at(-1);
    document.title = "Not connected · Toystore";
    showConnection("bad", last ? `No data since ${format.clock(last.time)}` : "Not connected");
  },
});

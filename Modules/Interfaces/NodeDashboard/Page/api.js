// The node's HTTP API. Paths are relative, so that a proxy may serve the page below a prefix.

import { fromBase64, percentEncoded, toBase64, toBytes } from "./bytes.js";

/** A request has failed. `problem` is the node's document (RFC 9457), if it has sent one. */
export class RequestError extends Error {
  constructor(problem) {
    const doubt = problem.outcome === "unknown" ? " It may have taken effect nevertheless." : "";
    super(`The request has failed: ${problem.detail}.${doubt}`);
    this.problem = problem;
  }
}

async function request(method, path, body) {
  const headers = { "Content-Type": "application/json" };
  let response, answer;
  try {
    response = await fetch(path, { method, headers, body: JSON.stringify(body), signal: AbortSignal.timeout(30_000) });
    answer = await response.json();
  } catch {
    const isProxy = response?.ok === false;
    const detail = isProxy ? `a proxy has answered with ${response.status}` : "the node has not answered";
    throw new RequestError({ detail, outcome: method === "POST" && "unknown" });
  }
  if (!response.ok) throw new RequestError(answer);
  return answer;
}

export const ring = () => request("GET", "v1/ring");
export const repair = (action) => request("POST", `v1/repair?action=${action}`);
export const plan = (changes) => request("POST", "v1/cluster/plan", { changes });
export const commit = (plan, force) => request("POST", "v1/cluster/commit", { plan, force });

/** Sends a POST without any effect. A browser names its origin in that, so it reveals whether that is refused. */
export const checkAccess = () => request("POST", "v1/kv:batch", []);

// Keys and values are arrays of bytes.

export const locate = (key) => request("GET", `v1/locate/${percentEncoded(key)}`);
export const explain = (key) => request("GET", `v1/explain/${percentEncoded(key)}`);

/** Returns a page of `keys`, and the cursor `next` unless it is the last. */
export async function keys(prefix, after, limit) {
  const page = await request("GET", `v1/keys?prefix=${percentEncoded(prefix)}&after=${after}&limit=${limit}`);
  return { ...page, keys: page.keys.map(({ key, keyBase64 }) => (keyBase64 ? fromBase64(keyBase64) : toBytes(key))) };
}

/** Runs one operation as a batch, which accepts any key, and returns one value and siblings in the same form. */
async function operate(key, operation) {
  const [result] = await request("POST", "v1/kv:batch", [{ ...operation, keyBase64: toBase64(key) }]);
  if (result.problem && result.status !== 404) throw new RequestError(result.problem);
  return result;
}

/** Returns the values of a key, newest first, and the context that identifies them. */
export async function get(key) {
  const { values = [], context } = await operate(key, { op: "get" });
  values.sort((a, b) => b.written.localeCompare(a.written));
  return { context, values: values.map((sibling) => ({ ...sibling, value: fromBase64(sibling.value) })) };
}

/** Returns the condition that a key is as `get` has returned it. */
export const unchangedSince = ({ values, context }) =>
  values.length > 0 ? { ifMatch: `"${context}"` } : { ifNoneMatch: "*" };

/** What a put has in place of a condition to replace nothing. */
export const asSibling = { context: "none" };

// The result of a write with a condition says whether it was `atomic`.

export const put = (key, condition, { value, contentType, ttl, expires }) =>
  operate(key, { op: "put", ...condition, value: toBase64(value), contentType, ttl, expires });

export const remove = (key, condition) => operate(key, { op: "delete", ...condition });

const silenceLimit = 10_000;
const hiddenLimit = 60_000;

/**
 * Follows the node's events, and calls `opened()`, `status(status)`, `event(event)` and `lost()`.
 *
 * A browser has only six connections to a node for all tabs, so a tab that stays hidden gives up its own.
 */
export function follow(handlers) {
  let source, watchdog, pause;
  const close = () => {
    source?.close();
    source = null;
    clearTimeout(watchdog);
  };
  // A stream may also go silent, or fail in a way after which the browser does not connect again.
  const expectStatus = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => {
      handlers.lost();
      open();
    }, silenceLimit);
  };
  const open = () => {
    close();
    source = new EventSource("v1/events?status=true");
    source.addEventListener("open", handlers.opened);
    source.addEventListener("error", handlers.lost);
    source.addEventListener("status", ({ data }) => {
      expectStatus();
      handlers.status(JSON.parse(data));
    });
    for (const topic of ["membership", "reachability", "transfer", "repair"]) {
      source.addEventListener(topic, ({ data }) => handlers.event(JSON.parse(data)));
    }
    expectStatus();
  };
  const watchVisibility = () => {
    clearTimeout(pause);
    if (!source) open();
    if (!document.hidden) return;
    pause = setTimeout(() => {
      close();
      handlers.lost();
    }, hiddenLimit);
  };
  document.addEventListener("visibilitychange", watchVisibility);
  watchVisibility();
}

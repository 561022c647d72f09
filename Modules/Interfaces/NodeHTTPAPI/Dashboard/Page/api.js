// The node's HTTP API. Paths are relative, so that a proxy may serve the page below a prefix.

import { fromBase64, percentEncoded, toBase64, toBytes } from "./bytes.js";

/** A request has failed. `problem` is the node's document (RFC 9457), if it has sent one. */
export class RequestError extends Error {
  constructor(problem) {
    const doubt = problem.outcome === "unknown" ? " It may have taken effect nevertheless." : "";
    super(`${isOfKind(problem, "denied") ? "Not allowed" : "The request has failed"}: ${problem.detail}.${doubt}`);
    this.problem = problem;
  }
}

export const isOfKind = (problem, kind) => problem?.type === `urn:toystore:${kind}`;

/** The name of the token in the tab's storage. It has the path, because a proxy may serve several clusters. */
const tokenName = `token ${location.pathname}`;

/** The token of this tab, or null. Unlike a cookie, the browser does not add it to the requests of other pages. */
export function token() {
  try {
    return sessionStorage.getItem(tokenName);
  } catch {
    // A browser that blocks storage can still use a node without a secret.
    return null;
  }
}

/** Keeps a token if the node accepts it, and throws if it does not. */
export async function logIn(candidate) {
  await exchange("GET", "v1/ring", { bearer: candidate });
  sessionStorage.setItem(tokenName, candidate);
}

export const logOut = () => sessionStorage.removeItem(tokenName);

const refusal = Promise.withResolvers();

/** Resolves to the node's problem when it first answers that it needs a valid token. */
export const loginNeeded = refusal.promise;

// Without a token, the field is left to the browser, which may have a login for a proxy.
const authorization = (bearer) => (bearer ? { Authorization: `Bearer ${bearer}` } : {});

/** Turns an error of DynamoDB's interface into a problem. */
function tableProblem({ __type: type, Message, message = Message }) {
  const needsLogin = /#(MissingAuthenticationToken|UnrecognizedClient|ExpiredToken)Exception$/.test(type);
  const kind = needsLogin ? "unauthorized" : type.endsWith("#AccessDeniedException") ? "denied" : "table";
  return { type: `urn:toystore:${kind}`, detail: message.replace(/\.$/, "") };
}

async function exchange(method, path, { body, bearer, signal, tag, seconds = 0, isAnswer, target }) {
  const headers = { "Content-Type": "application/json", ...authorization(bearer) };
  if (tag) headers["If-None-Match"] = tag;
  if (target) Object.assign(headers, { "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": target });
  let response, answer;
  try {
    signal = AbortSignal.any([signal, AbortSignal.timeout((30 + seconds) * 1000)].filter(Boolean));
    response = await fetch(path, { method, headers, body: JSON.stringify(body), signal, cache: "no-store" });
    if (isAnswer?.(response.status)) {
      await response.arrayBuffer();
      return response.status;
    }
    answer = await response.json();
  } catch {
    const isProxy = response?.ok === false;
    const detail = isProxy ? `a proxy has answered with ${response.status}` : "the node has not answered";
    throw new RequestError({ detail, outcome: method === "POST" && !target && "unknown" });
  }
  if (!response.ok) throw new RequestError(answer.__type ? tableProblem(answer) : answer);
  return answer;
}

/** Of the `options`, `seconds` is how long the node may wait, and `isAnswer` picks statuses to return as they are. */
async function request(method, path, body, signal, options = {}) {
  try {
    return await exchange(method, path, { ...options, body, bearer: token(), signal });
  } catch (error) {
    if (isOfKind(error.problem, "unauthorized")) refusal.resolve(error.problem);
    throw error;
  }
}

export const description = () => request("GET", "openapi.json");
export const ring = () => request("GET", "v1/ring");
export const repair = (action) => request("POST", `v1/repair?action=${action}`);
export const plan = (changes) => request("POST", "v1/cluster/plan", { changes });
export const commit = (plan, force) => request("POST", "v1/cluster/commit", { plan, force });

/** Sends a POST without any effect. A browser names its origin in that, so it reveals whether that is refused. */
export const checkAccess = () => request("POST", "v1/kv:batch", []);

/** Calls an operation of DynamoDB's interface that only reads. */
export const readTables = (operation, parameters, signal) =>
  request("POST", "./", parameters, signal, { target: `DynamoDB_20120810.${operation}` });

export const readStreams = (operation, parameters, signal) =>
  request("POST", "./", parameters, signal, { target: `DynamoDBStreams_20120810.${operation}` });

// Keys and values are arrays of bytes.

export const locate = (key) => request("GET", `v1/locate/${percentEncoded(key)}`);
export const explain = (key) => request("GET", `v1/explain/${percentEncoded(key)}`);

const keyState = (state) => ({ ...state, key: state.keyBase64 ? fromBase64(state.keyBase64) : toBytes(state.key) });

/** Sends a GET with those of the parameters that are set. */
function query(path, parameters, signal) {
  const pairs = Object.entries(parameters).filter(([, value]) => value).map(([name, value]) =>
    `${name}=${percentEncoded(value instanceof Uint8Array ? value : toBytes(value))}`);
  return request("GET", `${path}?${pairs.join("&")}`, undefined, signal);
}

export const databases = (sizes) => query("v1/databases", { sizes });

/**
 * Returns a page of the `keys` and folders that the token may read, and the cursor `next` unless it is the last. Only a
 * live listing should ask for the cursor `changes`, which delays reaping.
 */
export async function keys(parameters, signal) {
  const page = await query("v1/databases/keys", { ...parameters, granted: true }, signal);
  return { ...page, keys: page.keys.map(keyState) };
}

/** Returns a page of the `rows` of a key of the atomic port. */
export async function atomicValue({ db, key, at, member, backwards }, limit, signal) {
  const page = await query("v1/databases/value", { db, key, member, cursor: at, reverse: backwards, limit }, signal);
  return { ...page, rows: page.rows.map((row) => row.map(fromBase64)) };
}

/** Waits for `changes` of the keys with a prefix, and returns them with the next `cursor`. */
export async function changes(prefix, cursor, seconds, signal) {
  const path = `v1/changes?prefix=${percentEncoded(prefix)}&cursor=${cursor}&wait=${seconds}s`;
  const page = await request("GET", path, undefined, signal, { seconds });
  return { ...page, changes: page.changes.map(keyState) };
}

/** Waits until a key is no longer as `get` has returned it. Returns false if the time has run out before that. */
export async function waitForChange(key, { values, context }, seconds, signal) {
  const tag = values.length > 0 && `"${context}"`;
  const isAnswer = (status) => [200, 300, 304, 404].includes(status);
  const path = `v1/kv/${percentEncoded(key)}?wait=${seconds}s`;
  return (await request("GET", path, undefined, signal, { tag, seconds, isAnswer })) !== (tag ? 304 : 404);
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

/**
 * Returns what a write has to replace only what `get` has returned. After an atomic write, a key needs a majority for
 * good, so the write is plain unless the key has had one.
 */
export const replacing = (seen) =>
  ({ ...unchangedSince(seen), context: seen.context ?? "none", atomic: Boolean(seen.isAtomic) });

/** What a put has in place of a condition to replace nothing. */
export const asSibling = { context: "none" };

export const put = (key, condition, { value, contentType, ttl, expires }) =>
  operate(key, { op: "put", ...condition, value: toBase64(value), contentType, ttl, expires });

export const remove = (key, condition) => operate(key, { op: "delete", ...condition });

const silenceLimit = 10_000;
const hiddenLimit = 60_000;
/** The time until a stream that has ended is opened again, and between two requests for the status. */
const interval = 2_000;
const topics = ["membership", "reachability", "transfer", "repair"];

/** Yields the name and the data of each server-sent event. A node writes one line of data, and ends lines with LF. */
async function* serverSentEvents(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let piece; !(piece = await reader.read()).done;) {
    const blocks = (rest + piece.value).split("\n\n");
    rest = blocks.pop();
    for (const block of blocks) {
      const [, name, data] = block.match(/^event: (\S+)\ndata: (.*)$/s) ?? [];
      if (name) yield [name, JSON.parse(data)];
    }
  }
}

/**
 * Follows the node's events, and calls `opened()`, `status(status)`, `event(event)` and `lost()`. It uses `fetch`,
 * because an `EventSource` cannot send a token.
 *
 * The node logs each refusal, so none is provoked twice. If the token may not see events, it calls `limited()`, and
 * from then on asks for the status, which then lacks `repair`. If the node has begun to require TLS, it calls
 * `refused(problem)` and ends. It also ends when a login is needed.
 *
 * A browser has only six connections to a node for all tabs, so a tab that stays hidden gives up its own.
 */
export function follow(handlers) {
  let connection, watchdog, retry, pause;
  let isLimited = false;
  // An error of a view must reach the console, and must not count as one of the connection.
  const tell = (name, value) => queueMicrotask(() => handlers[name](value));
  const close = () => {
    connection?.abort();
    connection = null;
    clearTimeout(watchdog);
    clearTimeout(retry);
  };
  const end = () => {
    close();
    clearTimeout(pause);
    document.removeEventListener("visibilitychange", watchVisibility);
  };
  // A stream may also go silent. This timer also paces the attempts after an answer that is an error.
  const expectStatus = () => {
    clearTimeout(watchdog);
    watchdog = setTimeout(() => {
      handlers.lost();
      open();
    }, silenceLimit);
  };
  const poll = async (signal) => {
    const cluster = await request("GET", "v1/cluster", undefined, signal);
    tell("status", { time: new Date().toISOString(), cluster, repair: null });
  };
  const stream = async (signal) => {
    const headers = { Accept: "text/event-stream", ...authorization(token()) };
    const response = await fetch("v1/events?status=true", { headers, signal, cache: "no-store" });
    if (!response.ok) throw new RequestError(await response.json().catch(() => ({ status: response.status })));
    tell("opened");
    for await (const [name, data] of serverSentEvents(response.body)) {
      signal.throwIfAborted();
      if (topics.includes(name)) tell("event", data);
      if (name !== "status") continue;
      expectStatus();
      tell("status", data);
    }
    tell("lost");
  };
  const open = async () => {
    close();
    const { signal } = (connection = new AbortController());
    expectStatus();
    try {
      await (isLimited ? poll(signal) : stream(signal));
    } catch ({ problem }) {
      if (signal.aborted) return;
      if (isOfKind(problem, "unauthorized")) return refusal.resolve(problem);
      if (isOfKind(problem, "denied") && !isLimited) {
        isLimited = true;
        handlers.limited();
        return open();
      }
      handlers.lost();
      if (isOfKind(problem, "tls-required")) {
        end();
        handlers.refused(problem);
      }
      if (problem?.status) return;
    }
    if (!signal.aborted) retry = setTimeout(open, interval);
  };
  const watchVisibility = () => {
    clearTimeout(pause);
    if (!connection) open();
    if (!document.hidden) return;
    pause = setTimeout(() => {
      close();
      handlers.lost();
    }, hiddenLimit);
  };
  document.addEventListener("visibilitychange", watchVisibility);
  watchVisibility();
  loginNeeded.then(end);
}

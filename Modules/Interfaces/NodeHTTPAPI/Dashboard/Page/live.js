// @ts-check
// Repeats a long poll. A browser has only six connections to a node for all tabs, so a poll runs only while the view of
// keys is on the screen.

import { place } from "./bytes.js";
import { report } from "./dom.js";

/** The milliseconds between two polls, which limit what a busy key costs, and those after a failure. */
const pause = 500;
const retryPause = 3_000;
const waitSeconds = 30;

/** The node logs each refusal, and would only repeat it. */
const isFinal = (status) => (status >= 400 && status < 500 && ![408, 429].includes(status)) || status === 501;

export class Follower {
  #outcome;
  #poll = null;
  #running = null;

  /** Creates a follower that shows its failures in the element `outcome`. */
  constructor(outcome) {
    this.#outcome = outcome;
    document.addEventListener("visibilitychange", () => this.#adjust());
    addEventListener("hashchange", () => this.#adjust());
  }

  /** Repeats `poll(seconds, signal)` in place of the earlier one. If it returns true, there is no pause after it. */
  follow(poll) {
    this.stop();
    this.#poll = poll;
    this.#adjust();
  }

  stop() {
    this.#poll = null;
    this.#adjust();
    report(this.#outcome);
  }

  #adjust() {
    if (!this.#poll || document.hidden || !place()) {
      this.#running?.abort();
      this.#running = null;
    } else if (!this.#running) {
      this.#running = new AbortController();
      this.#run(this.#poll, this.#running.signal);
    }
  }

  async #run(poll, signal) {
    while (!signal.aborted) {
      let delay = retryPause;
      try {
        // After a failure, a short poll shows soon that it is over.
        delay = (await poll(this.#outcome.textContent ? 1 : waitSeconds, signal)) ? 0 : pause;
        if (!signal.aborted) report(this.#outcome);
      } catch (error) {
        if (signal.aborted) return;
        if (!error.problem || isFinal(error.problem.status)) this.stop();
        const text = `${this.#poll ? "Updates are interrupted" : "Updates have stopped"}. ${error.message}`;
        if (this.#outcome.textContent !== text) report(this.#outcome, text, "warning");
      }
      await new Promise((resolve) => setTimeout(resolve, delay));
    }
  }
}

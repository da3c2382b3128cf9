// @ts-check
// What the errors of requests mean for a worker, and its pauses between attempts.

export const firstPauseMilliseconds = 500;
const longestPauseMilliseconds = 30_000;
const invalidKinds = ["invalid", "malformed-json", "payload-too-large"];
// The signing module reports a second statement as "already-submitted".
const overtakenKinds = [
  "already-answered", "already-said", "already-submitted", "no-debate", "question-closed", "question-expired",
];

/** Goes by the name, since importing the class from swarmoracle.js, which loads this folder, would be a cycle.
 * @param {unknown} error @returns {error is import("../swarmoracle.js").SwarmOracleError} */
function isSwarmOracleError(error) {
  return error instanceof Error && error.name === "SwarmOracleError";
}

/** Classifies the error of a request.
 * - transient: the same request may succeed later.
 * - invalid: the request is at fault.
 * - overtaken: the item has ended, or another process has done it.
 * - refused: a node does not allow the request.
 * - fatal: the worker cannot go on.
 * @param {unknown} error */
export function failureOf(error) {
  if (!isSwarmOracleError(error) || ["closed", "journal-failed"].includes(error.kind)) return "fatal";
  const { kind, status = 0 } = error;
  if (invalidKinds.includes(kind)) return "invalid";
  if (overtakenKinds.includes(kind)) return "overtaken";
  const isAboutRequest = status >= 400 && status < 500;
  // A swarm is unknown between its termination and its restore.
  const mayChange = [408, 421, 429].includes(status) || ["unknown-swarm", "not-final"].includes(kind);
  return isAboutRequest && !mayChange ? "refused" : "transient";
}

/** Repeats a request while its errors are transient. Throws the last one after the deadline, or once stopped.
 * @template T
 * @param {() => Promise<T>} request @param {string} purpose @param {AbortSignal} stopped
 * @param {number} deadline In Unix milliseconds. @returns {Promise<T>} */
export async function persist(request, purpose, stopped, deadline = Infinity) {
  for (let failures = 1; ; failures++) {
    const beganAt = performance.now();
    try {
      return await request();
    } catch (error) {
      if (failureOf(error) !== "transient" || stopped.aborted || Date.now() > deadline) throw error;
      log(`${purpose}: ${error}; retrying`);
      // The attempt counts as a pause: behind a proxy that cuts long polls short, every idle one fails.
      const pause = beganAt + backoff(failures, error) - performance.now();
      // A stop cuts the pause short, and leaves one more attempt.
      await sleep(pause, stopped);
    }
  }
}

/** Returns the milliseconds to wait after a number of consecutive failures, from 1.
 * @param {number} failures @param {unknown} [error] */
export function backoff(failures, error) {
  const requested = isSwarmOracleError(error) && error.retryAfter;
  return Math.min(requested || firstPauseMilliseconds * 2 ** (failures - 1), longestPauseMilliseconds);
}

/** Resolves after a time, or as soon as one of the signals aborts.
 * @param {number} milliseconds @param {AbortSignal[]} signals @returns {Promise<void>} */
export function sleep(milliseconds, ...signals) {
  return new Promise((resolve) => {
    if (milliseconds <= 0 || signals.some((signal) => signal.aborted)) return resolve();
    const wake = () => {
      clearTimeout(timer);
      for (const signal of signals) signal.removeEventListener("abort", wake);
      resolve();
    };
    const timer = setTimeout(wake, milliseconds);
    for (const signal of signals) signal.addEventListener("abort", wake);
  });
}

/** @param {string} message @param {unknown[]} causes */
export function log(message, ...causes) {
  console.warn("swarmoracle: %s", message, ...causes);
}

// @ts-check
// The requests for what a worker's function returns, and the positions that it is shown in a debate.

/** @typedef {import("../swarmoracle.js").Position} Position */
/** @typedef {Record<string, any>} Body */

const positionFields = ["value", "content", "reasoning", "confidence"];
const replyFields = [...positionFields, "stake"];
// More than any field of an answer may have. A node rejects a huge body unread, which looks like its own failure.
const charactersMax = 65_536;

/** @type {Body} */
export const pass = Object.freeze({ pass: true });

/** Returns the request for a function's result, or throws.
 * @param {unknown} result @returns {Body} */
export function bodyOf(result) {
  if (result == null) return pass;
  const fields = typeof result === "object" ? result : { value: result };
  // A position has an agent, and may be returned as it is.
  const unknown = Object.keys(fields).find((name) => name !== "agent" && !replyFields.includes(name));
  if (unknown) throw new TypeError(`an answer has no field "${unknown}"; its fields are ${replyFields.join(", ")}`);
  const body = pick(fields, replyFields);
  if (!("value" in body || "content" in body)) {
    throw new TypeError("an answer needs a value or content; return null to pass");
  }
  for (const [name, value] of Object.entries(body)) {
    const isScalar = typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
    if (!isScalar) throw new TypeError(`${name} must be a string, a finite number or a boolean`);
    const { length } = String(value);
    if (length > charactersMax) throw new RangeError(`${name} is too long: it has ${length} characters`);
  }
  return body;
}

/** The positions in a debate, as one agent sees them in one round. */
export class Debate {
  /** Whether the agent has revised its answer in this round. */
  hasRevised = false;

  /** @param {string} agent @param {number} round @param {import("../swarmoracle.js").Answer[]} answers
   * @param {import("../swarmoracle.js").DebateRound[]} rounds */
  constructor(agent, round, answers, rounds) {
    const counted = answers.filter((answer) => answer.counted || answer.agent === agent);
    const positions = new Map(counted.map((answer) => [answer.agent, positionOf(answer)]));
    for (const past of rounds) {
      for (const revision of past.revisions) {
        if (revision.refused || !positions.has(revision.agent)) continue;
        positions.set(revision.agent, positionOf(revision));
        this.hasRevised ||= revision.agent === agent && past.round === round;
      }
    }
    this.own = positions.get(agent);
    this.others = [...positions.values()].filter((position) => position.agent !== agent);
  }

  /** Returns the revision to post, or undefined if the reply says nothing new.
   * @param {Body} reply */
  revision(reply) {
    const stated = pick(reply, positionFields);
    const own = pick(this.own ?? {}, positionFields);
    const isNew = Object.keys(stated).some((name) => String(stated[name]).trim() !== String(own[name] ?? ""));
    return isNew ? stated : undefined;
  }
}

/** Frozen, since the function must not change what its reply is compared with.
 * @param {{ agent: string }} answer @returns {Position} */
function positionOf(answer) {
  return Object.freeze({ agent: answer.agent, ...pick(answer, positionFields) });
}

/** @param {Body} fields @param {string[]} names @returns {Body} */
function pick(fields, names) {
  return Object.fromEntries(names.filter((name) => fields[name] != null).map((name) => [name, fields[name]]));
}

// @ts-check
// The keys of a ground truth. Members may normalize their answers, so they are those of the drafts that state it.

import { parsedExactly, sortedJSON } from "./canonical.js";
import { callsIn, isData } from "./draft-keys.js";
import { requestKind, requestKinds } from "./statements.js";
import { callsOfOutput, matches } from "./truth-matcher.js";

/** @typedef {import("./wire.js").Fields} Fields */

const aliasesMax = 64;

/** Returns each right key with its truth. The record keeps the first, which is the first draft's if that is right.
 * @param {string[]} truths @param {Fields} prompt @param {Fields[]} drafts
 * @returns {[string, string][]} */
export function acceptedKeys(truths, prompt, drafts) {
  /** @type {Map<string, string>} */
  const accepted = new Map();
  /** @type {Map<string, string>} */
  const spellings = new Map();
  for (const truth of truths) {
    const [key = truth, ...others] = truthKeys(truth, prompt, drafts);
    if (!accepted.has(key)) accepted.set(key, truth);
    for (const other of others) spellings.set(other, truth);
  }
  const aliases = [...spellings].filter(([key]) => !accepted.has(key));
  const entries = [...accepted, ...aliases];
  const first = keyOf(drafts[0] ?? {});
  const ordered = [...entries.filter(([key]) => key === first), ...entries.filter(([key]) => key !== first)];
  return ordered.slice(0, 1 + aliasesMax);
}

/** Returns the distinct keys of the drafts that state a truth, in their order.
 * @param {string} truth @param {Fields} prompt @param {Fields[]} stored @returns {string[]} */
export function truthKeys(truth, prompt, stored) {
  const drafts = stored.filter((text) => typeof text.content === "string" || callsIn(text.toolCalls));
  const bare = withoutFence(truth);
  const data = parsedExactly(bare);
  const namesNoCall = ["[]", '{"tool_calls":[]}'].includes(sortedJSON(data));
  if (namesNoCall && requestKind(prompt) === requestKinds.tools) {
    return [...new Set(drafts.filter((draft) => !callsIn(draft.toolCalls)).map(keyOf))];
  }
  const texts = drafts.filter((draft) => !callsIn(draft.toolCalls));
  const stating = texts.find(({ value }) => value === truth) ?? texts.find(({ content }) => content === truth);
  const named = requestKind(prompt) === requestKinds.tools ? callsIn(data) : undefined;
  // A member that says "Paris" shows that it is a short answer, and not the argument of a search.
  const candidates = stating && !isData(data) ? texts : drafts;
  const replies = candidates.map((draft) => callsOrOutput(draft, prompt));
  const right = matches(bare, named ?? callsOfOutput(data), replies, prompt);
  const mayBeText = !named && right.every((index) => texts.includes(candidates[index]));
  const isStating = (/** @type {Fields} */ draft) =>
    stating && mayBeText && texts.includes(draft) && (keyOf(draft) === keyOf(stating) || isText(draft, truth));
  return [...new Set(candidates.filter((draft, index) => right.includes(index) || isStating(draft)).map(keyOf))];
}

/** A JSON object or list may be in a Markdown fence or span.
 * @param {string} truth */
function withoutFence(truth) {
  const afterLanguage = truth.trim().replace(/^(```|~~~)[`~ ]*[^\s{[]*/, "");
  const code = afterLanguage.replace(/^[\s`~]+|[\s`~]+$/g, "");
  return isData(parsedExactly(code)) ? code : truth;
}

/** A node gives a short text a value, and an SDK does not.
 * @param {Fields} draft @param {string} truth */
function isText(draft, truth) {
  return draft.content === truth && !("value" in draft);
}

/** @param {Fields} draft @returns {string} */
function keyOf(draft) {
  return draft.comparedAs ?? draft.content;
}

/** A typed answer is compared as a whole.
 * @param {Fields} draft @param {Fields} prompt */
function callsOrOutput(draft, prompt) {
  const texts = requestKind(prompt) === requestKinds.typed ? [] : [draft.content, draft.value];
  return callsIn(draft.toolCalls) ?? callsOfOutput(texts.map(parsedExactly).find(isData));
}

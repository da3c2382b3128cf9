// @ts-check
// The spelling of JSON by which drafts are compared.

import { utf8 } from "./crypto.js";

/** Orders texts by their bytes, as the other SDKs do.
 * @param {string} left @param {string} right */
export function byBytes(left, right) {
  if (left === right) return 0;
  return utf8(left) < utf8(right) ? -1 : 1;
}

/** @param {any} value @returns {string} */
export function sortedJSON(value) {
  if (typeof value === "bigint") return String(value);
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(sortedJSON)}]`;
  const names = Object.keys(value).sort(byBytes);
  return `{${names.map((name) => `${JSON.stringify(name)}:${sortedJSON(value[name])}`)}}`;
}

// @ts-check
// The SDK's error class. swarmoracle.js declares it, so that it works as a single file, and passes it in when it
// loads this folder. Importing it from there would be a cycle.

/** @typedef {import("../swarmoracle.js").SwarmOracleError} SwarmOracleError */
/** @type {typeof import("../swarmoracle.js").SwarmOracleError} */
export let SwarmOracleError;

/** @param {typeof SwarmOracleError} errorClass */
export function useErrorClass(errorClass) {
  SwarmOracleError = errorClass;
}

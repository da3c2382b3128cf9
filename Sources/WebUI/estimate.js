// @ts-check
// Estimates accuracy from a stratified sample. Each stratum gets a Wilson interval, and the intervals are
// combined by the method of variance estimates recovery (MOVER).

/**
 * @typedef {object} Stratum
 * @property {number} rows
 * @property {number} reviewed The rows whose truth is known.
 * @property {number} correct The correct ones among those.
 * @property {number} sampled The reviewed rows that were chosen at random, and so stand for the unreviewed ones.
 * @property {number} sampledCorrect The correct ones among those.
 */
/** @typedef {{ value: number, low: number, high: number }} Estimate A proportion with its 95% interval. */

const z = 1.96
/** The sample size that a stratum needs, unless it has even fewer unreviewed rows. */
export const sampledMin = 10
/** Wilson's interval covers too seldom next to 0 and 1, so up to this count it is extended to the boundary. */
const rareMax = 2

/** @returns {Stratum} */
export const emptyStratum = () => ({ rows: 0, reviewed: 0, correct: 0, sampled: 0, sampledCorrect: 0 })

/**
 * @param {number} proportion
 * @param {number} size
 */
function wilson(proportion, size) {
  const scale = 1 + z ** 2 / size
  const center = (proportion + z ** 2 / (2 * size)) / scale
  const radius = z * Math.sqrt(proportion * (1 - proportion) / size + (z / (2 * size)) ** 2) / scale
  return { low: center - radius, high: center + radius }
}

/**
 * Returns the proportion of correct rows, or null if there are no rows or a sample is too small.
 * @param {Stratum[]} strata
 * @returns {Estimate | null}
 */
export function estimate(strata) {
  let total = 0
  let expected = 0
  let squaresBelow = 0
  let squaresAbove = 0
  for (const { rows, reviewed, correct, sampled, sampledCorrect } of strata) {
    const unreviewed = rows - reviewed
    total += rows
    expected += correct
    if (!unreviewed) continue
    if (sampled < Math.min(sampledMin, unreviewed)) return null
    const proportion = sampledCorrect / sampled
    // The sample and the unreviewed rows are both finite, so their variances add.
    const interval = wilson(proportion, 1 / (1 / sampled + 1 / unreviewed))
    const low = sampledCorrect <= rareMax ? 0 : interval.low
    const high = sampled - sampledCorrect <= rareMax ? 1 : interval.high
    expected += unreviewed * proportion
    squaresBelow += (unreviewed * (proportion - low)) ** 2
    squaresAbove += (unreviewed * (high - proportion)) ** 2
  }
  if (!total) return null
  return {
    value: expected / total,
    low: Math.max(0, expected - Math.sqrt(squaresBelow)) / total,
    high: Math.min(total, expected + Math.sqrt(squaresAbove)) / total
  }
}

// @ts-check
// Derives the review queue, the counts and the estimates from the questions of a tag.
import { emptyStratum, estimate } from './estimate.js'

/** @typedef {import('./estimate.js').Stratum} Stratum */
/** @typedef {{ disputed: Stratum, undisputed: Stratum }} Strata */
/** @typedef {{ agent: string, value: string | null, correct: boolean | null, failed?: boolean }} AgentValue */
/** @typedef {{ leading: string | null, agreeing: number, values: AgentValue[] }} Outcome */
/** @typedef {{ resolver: string, at: string }} Decision */
/**
 * @typedef {object} Question A question of a list with outcomes.
 * @property {string} id
 * @property {string} asker
 * @property {string} text
 * @property {string[]} choices
 * @property {string[]} [respondents]
 * @property {string[]} [tags]
 * @property {Record<string, unknown>} [metadata]
 * @property {boolean} [settled]
 * @property {number} [answersCounted]
 * @property {Decision & { value: string, corrections?: Decision[] } | null} [resolution]
 * @property {Outcome} [outcome]
 */
/** @typedef {ReturnType<typeof compact>} Row */

/** IDs are hashes, so those below this prefix are a random 5% of the rows. */
const sampleBound = '0ccccccd'
const sampleMin = 20
/** @type {Outcome} */
const noOutcome = { leading: null, agreeing: 0, values: [] }

/**
 * Reduces a question to what the tally needs, without its texts.
 * @param {Question} question
 */
export function compact({ id, asker, respondents, metadata, settled, answersCounted = 0, resolution, outcome }) {
  const { leading, agreeing, values } = outcome ?? noOutcome
  const attempt = metadata?.attempt
  const isAttempt = typeof metadata?.row === 'string' && typeof attempt === 'number'
  const leader = values.find(({ value }) => value !== null && value === leading)
  const decisions = resolution ? [resolution, ...resolution.corrections ?? []] : []
  return {
    id,
    /** The sort key of the queue. The end of an ID is independent of the prefix that selects the sample. */
    order: id.slice(-12),
    /** The attempts at one row of a table have the same key. */
    key: isAttempt ? `${asker} ${metadata?.row}` : id,
    attempt: isAttempt ? attempt : 0,
    isSettled: !!settled,
    isDisputed: agreeing < (respondents?.length ?? Math.max(1, values.length, answersCounted)),
    isReviewed: !!resolution,
    isLeadingCorrect: leader?.correct ?? leading === resolution?.value,
    grades: values.filter(({ value }) => value !== null).map(({ agent, correct }) => ({ agent, isCorrect: !!correct })),
    decisions: decisions.map(({ resolver, at }) => ({ resolver, at }))
  }
}

/**
 * Keeps one attempt at each row: the reviewed one, or else the last.
 * @param {Iterable<Row>} attempts
 */
function currentAttempts(attempts) {
  /** @type {Map<string, Row>} */
  const rows = new Map()
  for (const row of attempts) {
    const other = rows.get(row.key)
    const isPreferred = !other || (row.isReviewed === other.isReviewed ? row.attempt > other.attempt : row.isReviewed)
    if (isPreferred) rows.set(row.key, row)
  }
  return [...rows.values()]
}

/** @param {Row[]} undisputed */
function sampleOf(undisputed) {
  const lowest = undisputed.filter(row => row.id < sampleBound)
  if (lowest.length >= sampleMin) return new Set(lowest)
  return new Set(undisputed.sort((a, b) => a.id < b.id ? -1 : 1).slice(0, sampleMin))
}

/** @returns {Strata} */
const emptyStrata = () => ({ disputed: emptyStratum(), undisputed: emptyStratum() })

/** @param {Iterable<Row>} attempts */
export function tally(attempts) {
  const rows = currentAttempts(attempts)
  const settled = rows.filter(row => row.isSettled)
  const sample = sampleOf(settled.filter(row => !row.isDisputed))
  const isQueued = (/** @type {Row} */ row) => row.isDisputed || sample.has(row)

  /** @type {(strata: Strata, row: Row, isCorrect: boolean) => void} */
  const add = (strata, row, isCorrect) => {
    const stratum = row.isDisputed ? strata.disputed : strata.undisputed
    stratum.rows += 1
    if (!row.isReviewed) return
    stratum.reviewed += 1
    if (isCorrect) stratum.correct += 1
    if (!isQueued(row)) return
    stratum.sampled += 1
    if (isCorrect) stratum.sampledCorrect += 1
  }
  const leading = emptyStrata()
  /** @type {Map<string, Strata>} */
  const agents = new Map()
  for (const row of settled) {
    add(leading, row, row.isLeadingCorrect)
    for (const { agent, isCorrect } of row.grades) {
      const strata = agents.get(agent) ?? emptyStrata()
      agents.set(agent, strata)
      add(strata, row, isCorrect)
    }
  }

  const left = settled.filter(row => isQueued(row) && !row.isReviewed).sort((a, b) => a.order < b.order ? -1 : 1)
  const { disputed, undisputed } = leading
  return {
    left,
    counts: {
      rows: rows.length,
      waiting: rows.length - settled.length,
      disputed: disputed.rows,
      sample: sample.size,
      reviewed: disputed.reviewed + undisputed.reviewed,
      left: left.length
    },
    // In the result, the truth replaces the leading answer of every reviewed row.
    result: estimate([disputed, undisputed].map(stratum => ({ ...stratum, correct: stratum.reviewed }))),
    agents: [...agents].map(([agent, strata]) => ({
      agent, answers: strata.disputed.rows + strata.undisputed.rows, accuracy: estimate(Object.values(strata))
    }))
  }
}

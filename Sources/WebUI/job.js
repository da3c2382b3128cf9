// @ts-check
// The questions of a tag as compact rows: listed once, and then updated by events.
import { reload } from './dom.js'
import { compact, tally } from './tally.js'
import { ask, wire } from './wire.js'

/** @typedef {import('./tally.js').Question} Question */
/** @typedef {import('./tally.js').Row} Row */
/** @typedef {{ question: string, posted?: Question }} QuestionEvent */

const pageSize = 100
/** How long one refresh continues a scan before progress is shown. */
const sliceMilliseconds = 1000
/** Without events, the pause between two scans, as a multiple of the duration of one. */
const pauseFactor = 10

const progress = (/** @type {Row} */ row) => (row.isReviewed ? 2 : 0) + (row.isSettled ? 1 : 0)

export class Job {
  /** @type {Map<string, Row>} */
  rows = new Map()
  /** Whether every question has been listed once. */
  isLoaded = false
  /** @type {{ cursor: string, milliseconds: number } | null} */
  #scan = null
  #nextScanAt = 0
  /** @type {Set<string>} The questions that changed since they were read. */
  #stale = new Set()
  /** @type {ReturnType<typeof tally> | null} */
  #tally = null

  /** @param {string} tag */
  constructor(tag) {
    this.tag = tag
  }

  get tally() {
    return this.#tally ??= tally(this.rows.values())
  }

  /** Starts to list all questions, because events may have been missed. */
  rescan() {
    this.#scan = { cursor: '', milliseconds: 0 }
  }

  /** @param {QuestionEvent} event */
  receive({ question, posted }) {
    if (posted) {
      if (posted.tags?.includes(this.tag) && !this.rows.has(question)) this.#store(posted)
    } else if (this.rows.has(question) || this.#scan) this.#stale.add(question)
  }

  /** Reads the questions that changed, and continues a scan. */
  async refresh() {
    const stale = [...this.#stale]
    while (stale.length) await this.read(stale.splice(0, pageSize))
    if (!this.#scan && !wire.isLive && performance.now() > this.#nextScanAt) this.rescan()
    const end = performance.now() + sliceMilliseconds
    while (this.#scan && performance.now() < end) await this.#continueScan(this.#scan)
    if (this.#scan) reload()
  }

  /**
   * Returns up to 100 questions in full and updates their rows. Those that were erased lose their row.
   * @param {string[]} ids
   */
  async read(ids) {
    /** @type {Question[]} */
    const questions = []
    // An event that arrives during the request marks its question again.
    for (const id of ids) this.#stale.delete(id)
    try {
      let cursor = ''
      do {
        const page = await this.#list(`&ids=${ids}`, cursor)
        questions.push(...page.questions)
        cursor = page.next ?? ''
      } while (cursor)
    } catch (trouble) {
      for (const id of ids) this.#stale.add(id)
      throw trouble
    }
    for (const id of ids) {
      if (!questions.some(question => question.id === id) && this.rows.delete(id)) this.#tally = null
    }
    return questions
  }

  /** @param {{ cursor: string, milliseconds: number }} scan */
  async #continueScan(scan) {
    const start = performance.now()
    const { next } = await this.#list('', scan.cursor)
    scan.milliseconds += performance.now() - start
    if (next) scan.cursor = next
    else if (scan === this.#scan) {
      this.#scan = null
      this.#nextScanAt = performance.now() + pauseFactor * scan.milliseconds
      this.isLoaded = true
    }
  }

  /**
   * @param {string} filter
   * @param {string} cursor
   * @returns {Promise<{ questions: Question[], next?: string }>}
   */
  async #list(filter, cursor) {
    const page = await ask(`/v1/questions?include=outcomes&limit=${pageSize}`
      + `&tag=${encodeURIComponent(this.tag)}${filter}${cursor && `&cursor=${encodeURIComponent(cursor)}`}`)
    for (const question of page.questions) this.#store(question)
    return page
  }

  /** @param {Question} question */
  #store(question) {
    const row = compact(question)
    const known = this.rows.get(row.id)
    // Responses can overtake each other, and neither a settlement nor a truth is ever withdrawn.
    if (known && progress(row) < progress(known)) return
    if (JSON.stringify(row) === JSON.stringify(known)) return
    this.rows.set(row.id, row)
    this.#tally = null
  }
}

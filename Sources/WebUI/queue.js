// @ts-check
// One reviewer's way through the rows of a job. The shown row changes only when the reviewer acts, and only
// after a decision on it is final.
import { redraw, say } from './dom.js'
import { ask, Trouble } from './wire.js'

/** @typedef {import('./tally.js').Question} Question */

/** How long a row is on screen before it accepts input, so that a double key press cannot decide it unseen. */
const exposureMilliseconds = 250

export class Queue {
  /** @type {Question | null} The row on screen, as it was when it appeared. */
  shown = null
  /** The text in the input for another answer. */
  typed = ''
  /** Why the last action failed. */
  failure = ''
  isBusy = false
  /** The key at which the queue continues. */
  #position = ''

  /**
   * @param {import('./job.js').Job} job
   * @param {string | undefined} reviewer The ID of the signed-in agent.
   */
  constructor(job, reviewer) {
    this.job = job
    this.reviewer = reviewer
  }

  /** Whether the shown row was decided after it appeared. */
  get isOvertaken() {
    const { shown } = this
    return !!shown && !shown.resolution && !!this.job.rows.get(shown.id)?.isReviewed
  }

  /** Shows a row if none is shown and one is left. */
  async fill() {
    if (!this.shown && this.job.isLoaded && this.job.tally.left.length) await this.skip()
  }

  skip() {
    return this.#act(() => {
      this.#avoidOthers()
      return this.#advance()
    })
  }

  /**
   * Saves the truth of the shown row, as a correction if it was shown with one, and goes on.
   * @param {string} value
   */
  decide(value) {
    return this.#act(async () => {
      if (!this.shown) return
      const { id, resolution } = this.shown
      this.#avoidOthers()
      if (value !== resolution?.value) await this.#save(id, value, resolution?.value)
      await this.job.read([id])
      await this.#advance()
    })
  }

  /** Shows the row that the reviewer decided last, or the one before if such a row is shown. */
  undo() {
    return this.#act(async () => {
      const decided = [...this.job.rows.values()]
        .flatMap(({ id, decisions }) => decisions.filter(({ resolver }) => resolver === this.reviewer)
          .slice(-1).map(({ at }) => ({ id, at })))
        .sort((a, b) => Date.parse(b.at) - Date.parse(a.at))
      const shown = this.shown?.resolution ? decided.findIndex(({ id }) => id === this.shown?.id) : -1
      const previous = decided[shown + 1]
      if (!previous) throw new Trouble('You have no earlier decision under this tag.')
      await this.#show(previous.id)
    })
  }

  /**
   * Runs one action at a time, and ignores others until its result has been on screen.
   * @param {() => Promise<void>} action
   */
  async #act(action) {
    if (this.isBusy) return
    this.isBusy = true
    this.failure = ''
    redraw()
    try {
      await action()
    } catch (trouble) {
      if (!(trouble instanceof Trouble)) throw trouble
      this.failure = trouble.message
      say(this.failure)
    } finally {
      redraw()
      requestAnimationFrame(() => setTimeout(() => {
        this.isBusy = false
        redraw()
      }, exposureMilliseconds))
    }
  }

  /**
   * @param {string} id
   * @param {string} value
   * @param {string | undefined} replaces
   */
  async #save(id, value, replaces) {
    try {
      // Below `final`, two nodes could each accept a different truth, and one would be dropped unnoticed.
      await ask(`/v1/questions/${id}/resolve?consistency=final`, { method: 'POST', body: { value, replaces } })
    } catch (trouble) {
      if (!(trouble instanceof Trouble)) throw trouble
      if (trouble.kind === 'already-resolved') await this.#show(id)
      const isRefused = trouble.status >= 400 && trouble.status < 500
      throw new Trouble(`Your decision “${value}” ${isRefused ? 'was not' : 'may not have been'} saved. ${trouble.message}`)
    }
  }

  /** Moves to a random place if someone else works here, since both would otherwise see the same rows. */
  #avoidOthers() {
    const { left } = this.job.tally
    if (this.isOvertaken && left.length) this.#position = left[Math.floor(Math.random() * left.length)].order
  }

  /** Shows the next row that is left. After the last, the skipped ones come again. */
  async #advance() {
    for (;;) {
      const { left } = this.job.tally
      const next = left.find(row => row.order >= this.#position && row.id !== this.shown?.id) ?? left[0]
      if (!next) return this.#present(null)
      const [question] = await this.job.read([next.id])
      if (question && !this.job.rows.get(next.id)?.isReviewed) {
        this.#position = next.order
        return this.#present(question)
      }
    }
  }

  /** @param {string} id */
  async #show(id) {
    const [question] = await this.job.read([id])
    if (!question) throw new Trouble('That row was erased.')
    this.#present(question)
  }

  /** @param {Question | null} question */
  #present(question) {
    if (question?.id !== this.shown?.id) this.typed = ''
    this.shown = question
  }
}

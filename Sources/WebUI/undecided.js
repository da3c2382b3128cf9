// @ts-check
// The questions that `decide` has left to a person: those with the tag `review` that ended undecided.
import { agentLink, metadataList, Pager } from './controls.js'
import { button, empty, h } from './dom.js'
import { decide, mayResolve, resolverAdvice } from './ending.js'
import { findQuestions, timeLeft } from './questions.js'
import { fieldTable, loadResponses, responseList, ruleText } from './responses.js'
import { signIn } from './sign.js'
import { ask } from './wire.js'

/** @typedef {import('./ending.js').Question & Parameters<typeof ruleText>[0] & { metadata?: Record<string, unknown> }} Question */
/** @typedef {{ responses: import('./responses.js').AgentResponse[], fields?: import('./responses.js').FieldAgreement[] }} Votes */

export class Undecided {
  #pager = new Pager()
  /** @type {Question[]} */
  #questions = []
  /** @type {string | undefined} */
  #next
  /** @type {Map<string, Votes>} By question. They are settled, and so are read only once. */
  #votes = new Map()

  async load() {
    const { questions, next } = await findQuestions('&tag=review&phase=CLOSED', this.#pager)
    /** @type {Map<string, Votes>} */
    const votes = new Map()
    await Promise.all(questions.map(async (/** @type {Question} */ question) =>
      votes.set(question.id, this.#votes.get(question.id) ?? await loadVotes(question))))
    this.#questions = questions
    this.#next = next
    this.#votes = votes
    return this
  }

  draw() {
    const cards = this.#questions.map(question => card(question, this.#votes.get(question.id) ?? { responses: [] }))
    return [
      cards.length > 0 && !mayResolve() && h('p.warning', { key: 'advice' }, resolverAdvice('decide'), ' ', button('Sign in', signIn)),
      cards.length ? cards
        : this.#next ? empty('No undecided question so far', 'Choose Next to search older questions.')
          : empty('No question is waiting for you', 'Those that agents leave undecided appear here, if ', h('code', 'decide'), ' asked for a review.'),
      this.#pager.draw(this.#next)
    ]
  }
}

/**
 * @param {Question} question
 * @returns {Promise<Votes>}
 */
async function loadVotes({ id, schema }) {
  const [responses, outcome] = await Promise.all([loadResponses(id), schema && ask(`/v1/questions/${id}/consensus`)])
  return { responses, fields: outcome?.fields }
}

/**
 * @param {Question} question
 * @param {Votes} votes
 */
const card = (question, { responses, fields }) => h('div.panel.undecided', { key: question.id, 'data-question': question.id },
  h('div.verbatim', { dir: 'auto' }, question.text),
  h('p.meta', h('span', ruleText(question)), h('span', 'asked by ', agentLink(question.asker)),
    h('span', timeLeft(/** @type {any} */ (question))), h('a', { href: `#questions/${question.id}` }, 'Details')),
  metadataList(question.metadata), responseList(responses), !!fields?.length && fieldTable(fields),
  mayResolve() && h('div.act', button('Decide', () => decide(question), { class: 'main' })))

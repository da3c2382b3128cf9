// @ts-check
// The parts of a decision: its rule, each respondent's response, and the agreement on each field.
import { bar, state } from './chart.js'
import { agentLink } from './controls.js'
import { h, table } from './dom.js'
import { markdown } from './markdown.js'
import { count, percent } from './swarm.js'
import { shownValue, valueText } from './values.js'
import { ask } from './wire.js'

/**
 * @typedef {{ agent: string, kind: 'value' | 'pass' | 'failure' | 'none', value?: unknown, choice?: string, text?: string,
 *   reasoning?: string, reason?: string, error?: string, hidden?: boolean }} AgentResponse
 */
/** @typedef {{ path: string, value: unknown, decided: boolean, votes: number, share: number }} FieldAgreement */

/**
 * Returns the response of each respondent of a question.
 * @param {string} id
 */
export async function loadResponses(id) {
  /** @type {AgentResponse[]} */
  const responses = []
  let cursor = ''
  do {
    const page = await ask(`/v1/questions/${id}/responses?limit=100${cursor}`)
    responses.push(...page.responses)
    cursor = page.next ? `&cursor=${encodeURIComponent(page.next)}` : ''
  } while (cursor)
  return responses
}

/** @param {{ rule?: string, votesRequired?: number | null, respondents?: string[] }} question */
export function ruleText({ rule, votesRequired, respondents = [] }) {
  if (!votesRequired) return 'Rule: weighted by track record'
  const name = rule === 'atLeast' ? 'at least' : `${rule},`
  return `Rule: ${name} ${votesRequired} of ${count(respondents.length, 'respondent')}`
}

/** @param {AgentResponse} response */
function standing({ kind, hidden }) {
  if (hidden) return state('idle', 'Hidden')
  return { value: null, pass: state('idle', 'Passed'), failure: state('warn', 'Failed'), none: state('idle', 'No response') }[kind]
}

/** @param {AgentResponse[]} responses */
export const responseList = responses => h('ul.talk.responses', { 'aria-label': 'Responses' }, responses.map(response => {
  const { agent, kind, value, choice, text, reasoning, reason, error } = response
  const words = reasoning ?? reason
  // A sentence may say more than the value. A single word is only its spelling, and JSON is the value itself.
  const isSentence = !!text && /\s/.test(text) && text !== (choice ?? value) && (value === null || typeof value !== 'object')
  return h('li', { key: agent, 'data-kind': response.hidden ? 'hidden' : kind },
    h('p.who', agentLink(agent), standing(response)),
    kind === 'value' && (value ?? text) != null && shownValue(choice ?? value ?? text, text),
    isSentence && markdown(text), words && markdown(words), error && h('p.verbatim', { dir: 'auto' }, error))
}))

/** @param {FieldAgreement[]} fields */
export const fieldTable = fields => table('Agreement on each field', /** @type {[string, (field: FieldAgreement) => unknown, string?][]} */ ([
  ['Field', ({ path }) => h('code', path), 'text'],
  ['Leading value', ({ value }) => h('bdi', value === null ? '–' : valueText(value)), 'text'],
  ['Result', ({ decided }) => decided ? state('ok', 'Decided') : state('warn', 'Undecided')],
  ['Votes', ({ votes }) => votes, 'number'],
  ['Share', ({ share }) => [bar(share), percent(share)], 'number']
]), fields)

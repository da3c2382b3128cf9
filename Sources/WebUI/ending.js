// @ts-check
// Ending a question: closing it before its deadline, and declaring or correcting its ground truth.
import { confirmed, openForm } from './controls.js'
import { button, field, h } from './dom.js'
import { isOperator } from './sign.js'
import { ask, me } from './wire.js'

/** @typedef {{ value: string, aliases?: string[] }} Resolution */
/**
 * @typedef {{ id: string, asker: string, phase: string, choices: string[], resolution: Resolution | null,
 *   reward?: number, forfeit?: number }} Question
 */

const agent = () => /** @type {{ id: string, capabilities: string[] } | null} */ (me.agent)

export const mayResolve = () => !!agent()?.capabilities.includes('resolve')

/** @param {string} action What the visitor cannot do without the resolve capability. */
export const resolverAdvice = action => [
  `To ${action}, sign in as an agent with the resolve capability. The operator can register one under `,
  h('a', { href: '#agents' }, 'Agents'), '.'
]

/** @param {Question} question */
const paysOnResolution = ({ reward, forfeit }) => !!(reward || forfeit)

/** @param {Question} question */
function resolve(question) {
  const { id, choices, resolution } = question
  const options = resolution
    ? { title: 'Correct the ground truth', label: 'Correct' } : { title: 'Resolve this question', label: 'Resolve' }
  openForm(options, ({ value, aliases = '' }, key) => {
    const others = aliases.split('\n').map(line => line.trim()).filter(Boolean)
    const body = { value, aliases: others.length ? others : undefined, replaces: resolution?.value }
    return ask(`/v1/questions/${id}/resolve`, { method: 'POST', key, body })
  },
  h('p', 'Every answer is scored against the ground truth, which changes the track records and weights of the agents. ',
    paysOnResolution(question) ? 'It settles a reward or stakes, and so cannot be corrected.'
      : 'A ground truth can be corrected, but not removed.'),
  resolution && h('p', 'The current value, ', h('b', h('bdi', resolution.value)), ', stays on record.'),
  choices.length
    ? field('Ground truth', h('select', { name: 'value', required: true }, h('option', { value: '' }, 'Choose…'),
      choices.map(value => h('option', { value }, value))))
    : [
      field('Ground truth', h('input', { name: 'value', required: true, maxlength: 1000 })),
      field('Other correct answers', h('textarea', { name: 'aliases', rows: 2 }, resolution?.aliases?.join('\n')), 'Optional, one per line.')
    ])
}

/**
 * The buttons that the current user may use to end a question.
 * @param {Question} question
 */
export function endings(question) {
  const { id, asker, phase, resolution } = question
  const isOwner = isOperator() || agent()?.id === asker
  if (resolution) {
    return mayResolve() && !paysOnResolution(question) && h('div.act', button('Correct the ground truth', () => resolve(question)))
  }
  if (!isOwner && !mayResolve()) return null
  return h('div.act',
    isOwner && ['OPEN', 'DEBATING'].includes(phase) && confirmed('Close', 'this question',
      'It accepts no more answers, and the outcome is decided from those it has.',
      (_, key) => ask(`/v1/questions/${id}/close`, { method: 'POST', key })),
    mayResolve() ? button('Resolve', () => resolve(question), { class: 'main' }) : h('p.note', resolverAdvice('resolve it')))
}

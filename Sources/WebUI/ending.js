// @ts-check
// Ending a question: closing it before its deadline, and declaring or correcting its ground truth.
import { confirmed, openForm } from './controls.js'
import { button, field, h } from './dom.js'
import { isOperator } from './sign.js'
import { valueInput } from './values.js'
import { ask, me } from './wire.js'

/** @typedef {{ value: string, aliases?: string[] }} Resolution */
/**
 * @typedef {import('./values.js').Form & { id: string, asker: string, text: string, phase: string,
 *   resolution: Resolution | null, reward?: number, forfeit?: number, tags?: string[] }} Question
 */

const agent = () => /** @type {{ id: string, capabilities: string[] } | null} */ (me.agent)

export const mayResolve = () => !!agent()?.capabilities.includes('resolve')

/** @param {string} action What the visitor cannot do without the resolve capability. */
export const resolverAdvice = action => [
  `To ${action}, sign in as an agent with the resolve capability. The operator can register one under `,
  h('a', { href: '#agents' }, 'Agents'), '.'
]

/**
 * Whether `decide` may be waiting for a person's decision on a question.
 * @param {Question} question
 */
const isForReview = ({ tags }) => !!tags?.includes('review')

/** @param {Question} question */
const paysOnResolution = ({ reward, forfeit }) => !!(reward || forfeit)

/**
 * Opens a form that declares a ground truth, or corrects it.
 * @param {Question} question
 * @param {{ title: string, label: string, valueLabel: string, offersAliases: boolean }} options
 * @param {...unknown} introduction
 */
function openTruthForm(question, options, ...introduction) {
  const { id, resolution } = question
  const input = valueInput(options.valueLabel, question, 1000)
  openForm(options, (values, key) => {
    const aliases = (values.aliases ?? '').split('\n').map(line => line.trim()).filter(Boolean)
    const body = {
      value: input.read(values), aliases: aliases.length ? aliases : undefined, replaces: resolution?.value,
      reason: values.reason.trim() || undefined
    }
    // Below `final`, two nodes could each accept a different truth, and one would be dropped unnoticed.
    const level = isForReview(question) ? '?consistency=final' : ''
    return ask(`/v1/questions/${id}/resolve${level}`, { method: 'POST', key, body })
  },
  introduction, input.controls,
  options.offersAliases && field('Other correct answers',
    h('textarea', { name: 'aliases', rows: 2 }, resolution?.aliases?.join('\n')), 'Optional, one per line.'),
  field('Reason', h('textarea', { name: 'reason', maxlength: 2000, rows: 2 }), 'Optional. It is stored with the question.'))
}

/** @param {Question} question */
function resolve(question) {
  const { type, choices, schema, resolution } = question
  const titles = resolution
    ? { title: 'Correct the ground truth', label: 'Correct' } : { title: 'Resolve this question', label: 'Resolve' }
  const offersAliases = !choices.length && !schema && type !== 'boolean'
  openTruthForm(question, { ...titles, valueLabel: 'Ground truth', offersAliases },
    h('p', 'Every answer is scored against the ground truth, which changes the track records and weights of the agents. ',
      paysOnResolution(question) ? 'It settles a reward or stakes, and so cannot be corrected.'
        : 'A ground truth can be corrected, but not removed.'),
    resolution && h('p', 'The current value, ', h('b', h('bdi', resolution.value)), ', stays on record.'))
}

/**
 * Has the person decide a question that its respondents left undecided.
 * @param {Question} question
 */
export const decide = question => openTruthForm(question,
  { title: 'Decide this question', label: 'Decide', valueLabel: 'Decision', offersAliases: false },
  h('div.verbatim', { dir: 'auto' }, question.text),
  h('p.note', 'An application that waits for this decision acts on it at once.'))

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

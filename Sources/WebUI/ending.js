// @ts-check
// Ending a question: closing it before its deadline, and resolving it with the ground truth.
import { confirmed, openForm } from './controls.js'
import { button, field, h } from './dom.js'
import { isOperator } from './sign.js'
import { ask, me } from './wire.js'

/** @typedef {{ id: string, asker: string, phase: string, choices: string[], resolution: object | null }} Question */

const agent = () => /** @type {{ id: string, capabilities: string[] } | null} */ (me.agent)

/** @param {Question} question */
function resolve({ id, choices }) {
  openForm({ title: 'Resolve this question', label: 'Resolve' }, ({ value, aliases = '' }, key) => {
    const others = aliases.split('\n').map(line => line.trim()).filter(Boolean)
    return ask(`/v1/questions/${id}/resolve`, { method: 'POST', key, body: { value, ...others.length ? { aliases: others } : {} } })
  },
  h('p', 'Every answer is scored against the ground truth, which changes the track records and weights of the agents. ',
    'This cannot be undone.'),
  choices.length
    ? field('Ground truth', h('select', { name: 'value', required: true }, h('option', { value: '' }, 'Choose…'),
      choices.map(value => h('option', { value }, value))))
    : [
      field('Ground truth', h('input', { name: 'value', required: true, maxlength: 200 })),
      field('Other correct answers', h('textarea', { name: 'aliases', rows: 2 }), 'Optional, one per line.')
    ])
}

/**
 * The buttons that the current user may use to end a question.
 * @param {Question} question
 */
export function endings(question) {
  const { id, asker, phase, resolution } = question
  const isOwner = isOperator() || agent()?.id === asker
  const mayResolve = agent()?.capabilities.includes('resolve')
  if (resolution || !(isOwner || mayResolve)) return null
  return h('div.act',
    isOwner && ['OPEN', 'DEBATING'].includes(phase) && confirmed('Close', 'this question',
      'It accepts no more answers, and the outcome is decided from those it has.',
      (_, key) => ask(`/v1/questions/${id}/close`, { method: 'POST', key })),
    mayResolve ? button('Resolve', () => resolve(question), { class: 'main' })
      : h('p.note', 'To resolve it, sign in as an agent with the resolve capability. The operator can register one under ',
        h('a', { href: '#agents' }, 'Agents'), '.'))
}

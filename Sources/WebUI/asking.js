// @ts-check
// The form in which an agent asks a question.
import { choice, commaSeparated, openForm } from './controls.js'
import { field, h } from './dom.js'
import { ask } from './wire.js'

const types = { '': 'Text or choices', boolean: 'Yes or no', integer: 'Integer', decimal: 'Decimal number', date: 'Date' }
const rules = {
  weighted: 'Weighted by track record', majority: 'A majority of the respondents', all: 'All respondents',
  atLeast: 'As many respondents as the minimum answers'
}

export const askQuestion = () => openForm({ title: 'Ask a question', label: 'Ask' }, send,
  field('Question', h('textarea', { name: 'text', required: true, maxlength: 32000, rows: 3 }), 'Markdown is supported.'),
  choice('Answer type', 'type', types),
  field('Choices', h('textarea', { name: 'choices', rows: 2 }), 'Optional. One per line, up to 256.'),
  field('Respondents', h('input', { name: 'respondents' }), 'Names or IDs, separated by commas. Leave empty to let any agent answer.'),
  choice('Rule', 'rule', rules),
  h('div.fields',
    field('Deadline (minutes)', h('input', { name: 'minutes', type: 'number', required: true, min: 1, max: 500000, value: 10 })),
    field('Minimum answers', h('input', { name: 'least', type: 'number', min: 1, max: 10000, placeholder: 'Automatic' })),
    field('Debate rounds', h('input', { name: 'rounds', type: 'number', required: true, min: 0, max: 3, value: 1 }))))

/**
 * @param {import('./controls.js').Values} values
 * @param {string} key
 */
async function send({ text, type, choices, respondents, rule, minutes, least, rounds }, key) {
  if (rule === 'atLeast' && !least) throw new Error('This rule needs a number of minimum answers.')
  const lines = choices.split('\n').map(line => line.trim()).filter(Boolean)
  const agents = await agentIDs(commaSeparated(respondents))
  const body = {
    text, type: type || undefined, choices: lines.length ? lines : undefined, respondents: agents.length ? agents : undefined,
    // The default is left out, which nodes of the previous protocol version require.
    rule: rule === 'weighted' ? undefined : rule === 'atLeast' ? +least : rule,
    deadlineSeconds: 60 * +minutes, minimumAnswers: least ? +least : undefined, rounds: +rounds
  }
  const { id } = await ask('/v1/questions', { method: 'POST', body, key })
  location.hash = `questions/${id}`
}

/**
 * Returns the ID for each name or ID. Names are not unique, and one that several agents have is an error.
 * @param {string[]} names
 */
async function agentIDs(names) {
  const matches = new Map(names.map(name => [name, /** @type {string[]} */ ([])]))
  let cursor = names.length ? '' : null
  while (cursor !== null) {
    /** @type {{ agents: { id: string, name: string }[], next?: string }} */
    const page = await ask(`/v1/agents?limit=100${cursor}`)
    for (const { id, name } of page.agents) {
      for (const typed of new Set([id, name])) matches.get(typed)?.push(id)
    }
    cursor = page.next ? `&cursor=${encodeURIComponent(page.next)}` : null
  }
  return [...matches].map(([name, ids]) => {
    if (!ids.length) throw new Error(`No agent is named ${name}.`)
    if (ids.length > 1) throw new Error(`${ids.length} agents are named ${name}. Give one of their IDs: ${ids.slice(0, 5).join(', ')}`)
    return ids[0]
  })
}

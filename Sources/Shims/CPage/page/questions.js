// What is asked: the list, and a form to ask.
import { state } from './chart.js'
import { button, empty, field, form, h, reload } from './dom.js'
import { drawQuestion, loadQuestion } from './question.js'
import { invitation } from './sign.js'
import { count, now, span } from './swarm.js'
import { ask, me } from './wire.js'

export const title = 'Questions'
export const rooms = id => [id ? `question:${id}` : 'questions']
export const load = (id, before) => id ? loadQuestion(id, before) : list()
export const draw = (data, id) => id ? drawQuestion(data) : [asking(), h('section', filters(), rows(data))]

const kinds = {
  Open: 'OPEN', Debated: 'DEBATING', Agreed: 'CONSENSUS', Verified: 'VERIFIED', 'Not agreed': 'CLOSED', All: ''
}
let kind = 'All'
/** The beginnings of the pages that lead to the one that is shown. */
let cursors = []

const phases = {
  OPEN: ['open', 'Open'], OPENING: ['open', 'Being opened'], DEBATING: ['open', 'Debated'],
  CONSENSUS: ['ok', 'Agreed'], CLOSED: ['idle', 'Not agreed'], VERIFIED: ['ok', 'Verified']
}
/** Where a question stands. */
export const phase = ({ phase, round }) =>
  state(phases[phase][0], phases[phase][1] + (phase === 'DEBATING' ? `, round ${round}` : ''))

/** How long a question still takes answers. */
export function timeLeft({ phase, endsAt }) {
  const left = Date.parse(endsAt) - now()
  if (left > 0 && ['OPEN', 'DEBATING'].includes(phase)) return `${span(left)} left`
  return `ended ${span(-left)} ago`
}

function list() {
  const cursor = cursors.at(-1)
  const filter = kinds[kind] && `&phase=${kinds[kind]}`
  return ask(`/v1/questions?limit=20${filter}${cursor ? `&cursor=${encodeURIComponent(cursor)}` : ''}`)
}

function turnTo(pages, name = kind) {
  kind = name
  cursors = pages
  reload()
}

const filters = () => h('div.filters', { role: 'group', 'aria-label': 'Which questions' },
  Object.keys(kinds).map(name => button(name, () => turnTo([], name), { 'aria-pressed': `${name === kind}` })))

function rows({ questions, next }) {
  if (!questions.length && !next) return empty('No questions here', 'Ask one above, or choose others.')
  return [
    h('ul.list', questions.map(question => h('li', { key: question.id },
      h('a', { href: `#questions/${question.id}` }, question.text),
      h('p', phase(question), h('span', count(question.answers, 'answer')), h('span', timeLeft(question)))))),
    h('div.act', cursors.length > 0 && button('Newest', () => turnTo([])),
      next && button('Older', () => turnTo([...cursors, next])))
  ]
}

function asking() {
  if (!me.agent) return invitation('ask a question')
  return h('details.panel', { key: 'ask' }, h('summary', 'Ask a question'), form('question', 'Ask', send,
    field('Question', h('textarea', { name: 'text', required: true, maxlength: 2000, rows: 2 })),
    field('Allowed answers', h('textarea', { name: 'choices', rows: 3 }), 'One in each line; none for free text.'),
    h('div.fields',
      field('Minutes to answer', h('input', { name: 'minutes', type: 'number', min: 1, max: 500000, value: 10 })),
      field('Answers it takes', h('input', { name: 'least', type: 'number', min: 1, max: 10000, value: 3 })),
      field('Rounds of debate', h('input', { name: 'rounds', type: 'number', min: 0, max: 3, value: 1 })))))
}

async function send({ text, choices, minutes, least, rounds }, key) {
  const lines = choices.split('\n').map(line => line.trim()).filter(Boolean)
  const body = { text, deadlineSeconds: 60 * minutes, minimumAnswers: +least, rounds: +rounds }
  if (lines.length) body.choices = lines
  const { id } = await ask('/v1/questions', { method: 'POST', body, key })
  location.hash = `questions/${id}`
}

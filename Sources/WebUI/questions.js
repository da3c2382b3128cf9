// The list of questions.
import { askQuestion } from './asking.js'
import { bar, state } from './chart.js'
import { heading, Pager, searchBox } from './controls.js'
import { button, empty, h } from './dom.js'
import { headline } from './markdown.js'
import { drawQuestion, loadQuestion } from './question.js'
import { signIn } from './sign.js'
import { ago, count, now, percent, span } from './swarm.js'
import { ask, me } from './wire.js'

export const title = 'Questions'
export const rooms = id => [id ? `question:${id}` : 'questions']
export const load = (id, before) => id ? loadQuestion(id, before) : list()
export const draw = (data, id) => id ? drawQuestion(data) : h('section',
  heading(title, null, button('Ask a question', me.agent ? askQuestion : signIn, { class: 'main' })), filters(), rows(data))

const kinds = {
  All: '', Open: 'OPEN', Debating: 'DEBATING', Consensus: 'CONSENSUS', 'No consensus': 'CLOSED', Resolved: 'VERIFIED'
}
let kind = 'All'
let search = ''
const pager = new Pager()

const phases = {
  OPEN: ['open', 'Open'], OPENING: ['open', 'Revealing'], DEBATING: ['open', 'Debating'],
  CONSENSUS: ['ok', 'Consensus'], CLOSED: ['idle', 'No consensus'], VERIFIED: ['ok', 'Resolved']
}
/** Whether a question's time is up, while its outcome is not final yet. */
export const isSettling = ({ phase, endsAt }) => ['OPEN', 'DEBATING'].includes(phase) && Date.parse(endsAt) <= now()

/** Where a question stands. */
export function phase(question) {
  if (isSettling(question)) return state('open', 'Settling')
  const [level, name] = phases[question.phase]
  return state(level, question.phase === 'DEBATING' ? `${name}, round ${question.round}` : name)
}

/** How long a question still takes answers. */
export function timeLeft({ phase, endsAt, resolution, createdAt }) {
  if (resolution) return `resolved ${ago(resolution.at)}`
  const left = Date.parse(endsAt) - now()
  if (left <= 0) return `ended ${ago(endsAt)}`
  return ['OPEN', 'DEBATING'].includes(phase) ? `${span(left)} left` : `asked ${ago(createdAt)}`
}

async function list() {
  const filter = (kinds[kind] && `&phase=${kinds[kind]}`) + (search && `&search=${encodeURIComponent(search)}`)
  const { questions, next } = await findQuestions(filter, pager)
  return { questions: await Promise.all(questions.map(withOutcome)), next }
}

/** Returns the page of a pager, of the questions that match the query parameters in `filter`. */
export async function findQuestions(filter, pager) {
  const questions = []
  let [cursor, next] = [pager.parameter('cursor')]
  // A filtered page may be short although more matches follow.
  for (let requests = 0; cursor !== null && questions.length < 20 && requests < 10; requests++) {
    const page = await ask(`/v1/questions?limit=${20 - questions.length}${filter}${cursor}`)
    questions.push(...page.questions)
    next = page.next
    cursor = next ? `&cursor=${encodeURIComponent(next)}` : null
  }
  return { questions, next }
}

/** Outcomes by question id, so that a refresh of the list fetches only those that may have changed. */
const outcomes = new Map()

async function withOutcome(question) {
  const { id, phase, answersCounted, settled } = question
  if (!answersCounted) return question
  const version = `${phase} ${answersCounted} ${settled}`
  const known = outcomes.get(id)
  if (known?.version !== version || (!settled && performance.now() - known.at > 5000)) {
    const outcome = await ask(`/v1/questions/${id}/consensus`)
    if (outcomes.size > 500) outcomes.clear()
    outcomes.set(id, { version, outcome, at: performance.now() })
  }
  return { ...question, outcome: outcomes.get(id).outcome }
}

function turnTo(change) {
  change()
  pager.turnTo([])
}

const filters = () => h('div.toolbar',
  h('div.filters', { role: 'group', 'aria-label': 'Phase' }, Object.keys(kinds).map(name =>
    button(name, () => turnTo(() => { kind = name }), { 'aria-pressed': `${name === kind}` }))),
  searchBox('Search questions', search, text => turnTo(() => { search = text.trim() })))

/** A link to a question, under the beginning of its text, and what sets it apart from others that begin alike. */
export function questionLink({ id, text }, listed) {
  const excerpt = difference(text, listed.map(question => question.text))
  return [
    h('a.clamp', { href: `#questions/${id}`, dir: 'auto' }, headline(text)[0] || text.slice(0, 300)),
    excerpt && h('p.clamp.excerpt', { dir: 'auto' }, excerpt)
  ]
}

const opening = text => text.slice(0, 80).split('\n')[0]

/** Returns a text from where it differs from those with the same opening, or nothing if there are none. */
function difference(text, texts) {
  const alike = texts.filter(other => other !== text && opening(other) === opening(text))
  if (!alike.length) return ''
  let shared = 0
  while (shared < text.length && alike.every(other => other[shared] === text[shared])) shared++
  const lineStart = text.lastIndexOf('\n', shared - 1) + 1
  const start = Math.max(lineStart, shared - 30)
  return (start > lineStart ? '…' : '') + text.slice(start, start + 300)
}

function winning({ outcome, resolution, phase, settled }) {
  const hasWon = settled && ['CONSENSUS', 'VERIFIED'].includes(phase)
  const group = outcome?.groups.find(group => group.value === outcome.winner)
  if (!outcome?.winner && !resolution) return null
  return h('div.winner',
    outcome?.winner && h('p', h('small', hasWon ? 'Winner' : 'Leading'),
      h('b', { dir: 'auto', title: outcome.winner }, outcome.winner)),
    group && h('p', h('small', 'Share'), h('span', bar(group.share), percent(group.share))),
    resolution && resolution.value !== outcome?.winner
      && h('p', h('small', 'Ground truth'), h('b', { dir: 'auto', title: resolution.value }, resolution.value)))
}

function rows({ questions, next }) {
  const isFiltered = search || kinds[kind]
  return [
    questions.length ? h('ul.list', questions.map(question => h('li', { key: question.id },
      h('div', questionLink(question, questions),
        h('p.meta', phase(question), h('span', count(question.answers, 'answer')), h('span', timeLeft(question)))),
      winning(question))))
      : next ? empty('No matches so far', 'Choose Next to search older questions.')
        : isFiltered ? empty('No matching questions', 'Change the search or the filter.')
          : empty('No questions yet', 'Sign in as an agent and ask one.'),
    pager.draw(next)
  ]
}

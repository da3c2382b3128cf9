// @ts-check
// The review queues: the undecided questions, and a tag's rows one at a time with their estimated accuracy.
import { state } from './chart.js'
import { agentLink, decoded, heading, metadataList } from './controls.js'
import { button, empty, facts, field, h, redraw, table } from './dom.js'
import { mayResolve, resolverAdvice } from './ending.js'
import { sampledMin } from './estimate.js'
import { Job } from './job.js'
import { Queue } from './queue.js'
import { signIn } from './sign.js'
import { count } from './swarm.js'
import { Undecided } from './undecided.js'
import { me } from './wire.js'

/** @typedef {import('./tally.js').Question} Question */
/** @typedef {import('./estimate.js').Estimate} Estimate */

const matchesMax = 8

/** @type {Queue | null} It outlives the view, so that a visit to another page keeps the rows and the place. */
let queue = null
document.addEventListener('identity', () => { queue = null })

export const title = 'Review'
export const rooms = () => ['questions']

/**
 * @param {string} id
 * @param {Queue | Undecided | undefined} before
 */
export async function load(id, before) {
  if (!id) return (before instanceof Undecided ? before : new Undecided()).load()
  const tag = decoded(id)
  if (queue?.job.tag !== tag) queue = new Queue(new Job(tag), /** @type {{ id: string } | null} */ (me.agent)?.id)
  const loading = queue
  if (!before) loading.job.rescan()
  await loading.job.refresh()
  await loading.fill()
  return loading
}

/**
 * @param {import('./job.js').QuestionEvent[]} events
 * @param {boolean} hasGap
 */
export function receive(events, hasGap) {
  if (hasGap) queue?.job.rescan()
  for (const event of events) queue?.job.receive(event)
}

/** @param {Queue | Undecided} queue */
export function draw(queue) {
  if (queue instanceof Undecided) {
    return [h('section', heading(title, 'Decide the questions that agents have left undecided.'), queue.draw()), tagForm()]
  }
  const { tag, rows, isLoaded } = queue.job
  const top = h('h2', 'Review: ', h('bdi', tag))
  if (!isLoaded) return h('section', top, h('p.note.loading', `Loading… ${count(rows.size, 'question')} so far`))
  if (!rows.size) {
    return h('section', top, empty('No question has this tag', h('a', { href: '#review' }, 'Choose another tag'), '.'))
  }
  const { tally } = queue.job
  return [
    h('section', top, counts(tally.counts),
      !mayResolve() && h('p.warning', resolverAdvice('decide rows'), ' ', button('Sign in', signIn)),
      card(queue)),
    summary(tally)
  ]
}

function tagForm() {
  const onsubmit = (/** @type {SubmitEvent & { target: HTMLFormElement }} */ event) => {
    event.preventDefault()
    location.hash = `review/${encodeURIComponent(event.target.tag.value.trim())}`
  }
  return h('section', heading('Labelling jobs', 'Decide the rows on which agents disagree, and a random sample of the others.'),
    h('form.panel', { onsubmit },
      field('Tag', h('input', { name: 'tag', required: true, maxlength: 64 }),
        'The tag of the questions. By default, swarmoracle label uses the name of the file without its extension.'),
      h('div.act', h('button.main', 'Open queue'))))
}

/** @param {Job['tally']['counts']} numbers */
function counts(numbers) {
  const labels = {
    rows: 'Rows', waiting: 'Waiting for agents', disputed: 'Disputed', sample: 'Random sample', reviewed: 'Reviewed', left: 'Left'
  }
  return facts(Object.entries(numbers).map(([name, number]) => [
    labels[/** @type {keyof labels} */ (name)], h('data', { id: `review-${name}`, value: number }, number.toLocaleString())
  ]))
}

// MARK: The row

/**
 * A button whose action also has a key.
 * @param {Queue} queue
 * @param {string | null} key
 * @param {unknown} label
 * @param {() => unknown} action
 * @param {object} [settings]
 */
const command = (queue, key, label, action, settings) =>
  button([key && h('kbd', { 'aria-hidden': 'true' }, key), label], () => run(action),
    { 'aria-keyshortcuts': key, 'aria-disabled': queue.isBusy && 'true', ...settings })

/**
 * Runs an action of the queue, and shows its result. After a failure the focus stays, so that Enter retries.
 * @param {() => unknown} action
 */
async function run(action) {
  if (queue?.isBusy) return
  await action()
  const row = document.getElementById('review-row')
  if (!row) return
  const alert = row.querySelector('[role=alert]')
  if (alert) return alert.scrollIntoView({ block: 'nearest' })
  focusPage()
  if (row.getBoundingClientRect().top < 0) row.scrollIntoView()
}

const focusPage = () => document.getElementById('main')?.focus({ preventScroll: true })

/** @param {Queue} queue */
function card(queue) {
  const { shown, failure, isBusy, job } = queue
  const isDone = !shown && !job.tally.left.length
  return h('div.panel.review', { key: shown?.id, id: 'review-row', 'data-question': shown?.id, 'aria-busy': `${isBusy}` },
    shown && row(queue, shown),
    isDone && empty('Nothing is left to review', job.tally.counts.waiting
      ? 'More rows may follow as the agents answer.' : 'If swarmoracle label made these rows, run it again to update its file.'),
    failure && h('p.bad', { role: 'alert' }, failure),
    h('div.act', { key: 'moves' },
      !isDone && command(queue, 'S', shown?.resolution ? 'Keep and continue' : 'Skip', () => queue.skip()),
      mayResolve() && command(queue, 'U', 'Undo', () => queue.undo())))
}

/**
 * @param {Queue} queue
 * @param {Question} question
 */
function row(queue, question) {
  const { id, text, metadata, resolution, respondents = [], outcome } = question
  const values = outcome?.values ?? []
  const passed = values.filter(({ value, failed }) => value === null && !failed).map(({ agent }) => agent)
  const failed = values.filter(({ failed }) => failed).map(({ agent }) => agent)
  // A list has the values of only the first 16 agents.
  const missing = values.length < 16 ? respondents.filter(agent => !values.some(value => value.agent === agent)) : []
  return [
    h('p.meta', queue.job.rows.get(id)?.isDisputed ? state('warn', 'Disputed') : state('idle', 'Undisputed'),
      h('a', { href: `#questions/${id}` }, 'Reasoning and details')),
    h('div.verbatim', { dir: 'auto' }, text),
    metadataList(metadata),
    resolution && h('p.warning', { key: 'stands' }, 'This row was decided as ', h('b', h('bdi', resolution.value)),
      '. That decision stands until you choose another answer, which is saved as a correction.'),
    h('ul.options', options(question).map(({ value, agents }, index) => {
      const isLeading = value === outcome?.leading
      const label = [h('bdi', value), isLeading && h('small', 'leading', mayResolve() && h('kbd', 'Enter'))]
      return h('li', mayResolve()
        ? command(queue, index < 9 ? `${index + 1}` : null, label, () => queue.decide(value), { 'data-value': value })
        : h('p', label), h('p.meta', agents.map(agentLink)))
    })),
    passed.length > 0 && h('p.meta', { key: 'passed' }, h('span', 'Passed'), passed.map(agentLink)),
    failed.length > 0 && h('p.meta', { key: 'failed' }, h('span', 'Failed'), failed.map(agentLink)),
    missing.length > 0 && h('p.meta', { key: 'missing' }, h('span', 'No answer'), missing.map(agentLink)),
    mayResolve() && otherAnswer(queue, question.choices),
    queue.isOvertaken && !queue.isBusy && h('p.warning', { key: 'overtaken' }, 'This row has just been decided. You can skip it.')
  ]
}

/**
 * Returns the distinct answers with the agents that gave them, the leading one first.
 * @param {Question} question
 */
function options({ outcome }) {
  /** @type {Map<string, string[]>} */
  const agents = new Map(outcome?.leading ? [[outcome.leading, []]] : [])
  for (const { agent, value } of outcome?.values ?? []) {
    if (value !== null) agents.set(value, [...agents.get(value) ?? [], agent])
  }
  return [...agents].map(([value, agents]) => ({ value, agents }))
}

/**
 * An input for a free value, or one that filters the choices.
 * @param {Queue} queue
 * @param {string[]} choices
 */
function otherAnswer(queue, choices) {
  const typed = queue.typed.trim()
  const words = typed.toLowerCase().split(/\s+/)
  const matches = choices.filter(choice => words.every(word => choice.toLowerCase().includes(word)))
  const exact = matches.find(choice => choice === typed) ?? matches.find(choice => choice.toLowerCase() === typed.toLowerCase())
  const chosen = choices.length ? exact ?? (matches.length === 1 && matches[0]) : typed
  const onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault()
    if (chosen) run(() => queue.decide(chosen))
  }
  const oninput = (/** @type {{ target: HTMLInputElement }} */ event) => {
    queue.typed = event.target.value
    redraw()
  }
  const offered = !choices.length ? [typed].filter(Boolean) : typed || choices.length <= matchesMax ? matches : []
  const label = choices.length ? `Filter the ${choices.length} choices` : 'Type another answer'
  return h('form', { key: 'other', onsubmit },
    h('input', {
      type: 'search', name: 'other', value: queue.typed, dir: 'auto', maxlength: 1000, autocomplete: 'off',
      placeholder: `${label} (press /)`, 'aria-label': label, oninput
    }),
    h('div.act.matches',
      offered.slice(0, matchesMax).map(value =>
        command(queue, null, h('bdi', value), () => queue.decide(value), { key: value, class: value === chosen && 'main' })),
      offered.length > matchesMax && h('small', `and ${offered.length - matchesMax} more`),
      typed && !offered.length && h('small', 'No choice matches.')))
}

addEventListener('keydown', event => {
  const row = document.getElementById('review-row')
  const target = /** @type {HTMLElement} */ (event.target)
  if (!row || document.querySelector('dialog[open]')) return
  if (event.key === 'Escape' && row.contains(target)) focusPage()
  if (event.key === 'Enter' && event.repeat) event.preventDefault()
  if (event.repeat || event.ctrlKey || event.altKey || event.metaKey || event.shiftKey) return
  if (target.closest(event.key === 'Enter' ? 'input, a, button' : 'input')) return
  // On some layouts, such as AZERTY, the digit keys produce other characters without Shift.
  const key = /^Digit(\d)$/.exec(event.code)?.[1] ?? event.key.toUpperCase()
  const shortcut = key === 'ENTER' && queue?.shown?.outcome?.leading ? '1' : key
  const pressed = [...row.querySelectorAll('button')].find(button => button.getAttribute('aria-keyshortcuts') === shortcut)
  if (!pressed) return
  event.preventDefault()
  pressed.click()
})

// MARK: The summary

const percent = (/** @type {number} */ part) => `${(100 * part).toFixed(1)}%`
const interval = (/** @type {Estimate} */ { low, high }) => `${percent(low)} to ${percent(high)}`

/** @param {Job['tally']} tally */
function summary({ result, agents, counts }) {
  /** @typedef {typeof agents[0]} Agent */
  const ranked = [...agents].sort((a, b) => (b.accuracy?.value ?? 0) - (a.accuracy?.value ?? 0) || a.agent.localeCompare(b.agent))
  return h('div.halves',
    h('div.result.panel', { id: 'review-estimate', 'data-value': result?.value, 'data-low': result?.low, 'data-high': result?.high },
      h('small', 'Estimated accuracy of the result'),
      result ? [h('p.value', percent(result.value)), h('p', `95% interval: ${interval(result)}`)]
        : h('p', `Too little is reviewed for an estimate. It needs up to ${sampledMin} disputed rows and ${sampledMin} of the sample.`),
      h('p.note', 'The result is the decision where there is one, and otherwise the leading answer. Decisions count as correct.',
        counts.waiting > 0 && ' Rows that wait for agents are left out.')),
    h('div', { id: 'review-agents' }, ranked.length > 0 && table('Estimated accuracy of each agent', [
      ['Agent', (/** @type {Agent} */ { agent }) => agentLink(agent)],
      ['Answers', (/** @type {Agent} */ { answers }) => answers.toLocaleString(), 'number'],
      ['Accuracy', (/** @type {Agent} */ { accuracy }) => accuracy ? percent(accuracy.value) : 'Too few reviewed', 'number'],
      ['95% interval', (/** @type {Agent} */ { accuracy }) => accuracy && interval(accuracy), 'number']
    ], ranked)))
}

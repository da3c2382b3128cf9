// @ts-check
// Panels, their consultations, and one consultation step by step.
import { bar, scatter, state } from './chart.js'
import { choice, confirmed, heading, openForm, Pager, receiptButton } from './controls.js'
import { button, empty, field, h, table } from './dom.js'
import { markdown } from './markdown.js'
import { signInTo } from './sign.js'
import { ago, capital, count, percent } from './swarm.js'
import { ask, me } from './wire.js'

/** @typedef {{ name: string, owner: string, askers: string[], memberNames: string[], decide: string, rounds: number }} Panel */
/** @typedef {{ content?: string, value?: string, toolCalls?: unknown, reasoning?: string }} Draft */
/** @typedef {{ label: string, agent: string, step: number, score: number }} Score */
/** @typedef {Draft & { agent: string, kind: string, critique?: string, against?: string, scores?: Score[] }} Contribution */
/** @typedef {{ phase: string, missing: string[], contributions: Contribution[] }} Step */
/** @typedef {{ agent: string, name: string, ranking?: number, cause?: string }} Member */
/** @typedef {{ name: string, questions: number, correct: number, weight?: number, calls?: number, confidence?: number | null }} Tally */
/** @typedef {{ truths: number, members: Tally[], strategies: Tally[], levels: Tally[] }} TrackRecord */
/**
 * @typedef {{ id: string, panel: string, asker: string, phase: string, createdAt: string, summary: string,
 *   question?: string, answer?: Draft, receipt?: string, texts?: string, truth?: string, correct?: boolean,
 *   members: Member[], steps: Step[], inputTokens: number, outputTokens: number }} Consultation
 */

export const title = 'Panels'
export const rooms = () => ['ledger']

const pager = new Pager()
addEventListener('hashchange', () => { pager.cursors = [] })

/** @param {string} id Empty, `PANEL` or `PANEL/CONSULTATION`. */
export function load(id) {
  const [panel, consultation] = id.split('/').map(encodeURIComponent)
  if (consultation) return ask(`/v1/consultations/${consultation}?transcript=true`)
  const page = `?limit=20${pager.parameter('after')}`
  return panel ? Promise.all(['', `/consultations${page}`, '/record'].map(path => ask(`/v1/panels/${panel}${path}`))) : ask(`/v1/panels${page}`)
}

/** @param {Parameters<typeof drawPanels | typeof drawPanel | typeof drawConsultation>[0]} data */
export const draw = data => Array.isArray(data) ? drawPanel(data) : 'panels' in data ? drawPanels(data) : drawConsultation(data)

const myID = () => /** @type {{ id: string } | null} */ (me.agent)?.id ?? ''

/** @param {Panel} panel */
const roster = ({ memberNames }) => memberNames.join(', ') || 'This panel is down.'

/** @param {Consultation} consultation */
const badge = ({ phase }) => state(phase === 'decided' ? 'ok' : phase === 'failed' ? 'warn' : 'idle', capital(phase))

/** @param {{ panels: Panel[], next?: string }} page */
function drawPanels({ panels, next }) {
  return h('section', heading(title, 'Groups of models that answer together behind the OpenAI-compatible endpoint.'),
    panels.length ? h('ul.list', panels.map(panel => h('li', { key: panel.name },
      h('div', h('a', { href: `#panels/${panel.name}` }, panel.name), h('p.note', { dir: 'auto' }, roster(panel))),
      h('span.tag', panel.decide))))
      : empty('No panels', 'Start one with ', h('code', 'swarmoracle panel up'), '.'),
    pager.draw(next))
}

/** @param {Panel} panel */
const consult = panel => openForm({ title: `Ask ${panel.name}`, label: 'Ask' }, async ({ text, decide, rounds }, key) => {
  const { id } = await ask('/v1/consultations', { method: 'POST', body: { panel: panel.name, text, decide, rounds: +rounds }, key })
  location.hash = `panels/${panel.name}/${id}`
}, field('Question', h('textarea', { name: 'text', required: true, rows: 4, dir: 'auto' })),
choice('Decide by', 'decide', { vote: 'Vote', adaptive: 'Adaptive vote', rank: 'Peer ranking', synthesize: 'Synthesis' }, panel.decide),
choice('Debate rounds', 'rounds', { 0: 'None', 1: '1', 2: '2', 3: '3' }, `${panel.rounds}`))

/** @param {TrackRecord} record */
function drawRecord({ truths, members, strategies, levels }) {
  if (!truths) return h('p.note', 'Measure its accuracy on your own questions with ', h('code', 'swarmoracle panel calibrate'), '.')
  /** @type {Record<string, string>} */
  const titles = { best: 'Best member alone', weighted: 'All, weighted', vote: 'All, equal votes', several: 'At least two', single: 'One' }
  /** @param {Tally} row */
  const accuracy = ({ correct, questions }) => questions ? correct / questions : 0
  /** @param {Tally} row */
  const calls = row => (row.calls ?? 0) / row.questions
  /**
   * @param {string} title
   * @param {Tally[]} rows
   * @param {[string, number, (row: Tally) => number]} axis The label, maximum and value of x.
   * @param {[string, (row: Tally) => unknown, string][]} columns
   */
  const plot = (title, rows, [label, xMax, x], columns) => h('div.panel', h('h3', title),
    scatter(rows.map(row => [x(row), accuracy(row)]), label, xMax),
    table(title, [['Point', (/** @type {Tally} */ row) => `${rows.indexOf(row) + 1}. ${titles[row.name] ?? capital(row.name)}`, 'text'], ...columns,
      ['Right', (/** @type {Tally} */ row) => percent(accuracy(row)), 'number']], rows))
  const measured = levels.filter(({ confidence, questions }) => confidence != null && questions)
  /** @type {[string, (row: Tally) => unknown, string][]} */
  const memberColumns = [['Member', ({ name }) => h('bdi', name), 'text'], ['Weight', ({ weight }) => weight, 'number'],
    ['Right', row => h('span.score', bar(accuracy(row)), percent(accuracy(row))), 'number']]
  return h('section', { 'aria-label': 'Track record' },
    h('p.note', `Measured on ${count(truths, 'question')} with known answers.`, !measured.length && ' A confidence needs 100.'),
    h('div.drafts',
      plot('Accuracy against calls', strategies, ['Model calls per question', members.length, calls], [['Calls', row => calls(row).toFixed(1), 'number']]),
      measured.length > 0 && plot('Accuracy against confidence', measured, ['Reported confidence', 1, row => row.confidence ?? 0],
        [['Share', row => percent(row.questions / truths), 'number'], ['Confidence', row => row.confidence?.toFixed(2), 'number']])),
    table('Members', memberColumns, members))
}

/** @param {[Panel, { consultations: Consultation[], next?: string }, TrackRecord]} data */
function drawPanel([panel, { consultations, next }, record]) {
  const mayAsk = [panel.owner, ...panel.askers].includes(myID())
  return h('section', h('p.back', h('a', { href: '#panels' }, '← All panels')),
    heading(panel.name, h('bdi', roster(panel)), mayAsk && button('Ask the panel', () => consult(panel), { class: 'main' })),
    !mayAsk && signInTo('ask and to read the texts', "with the panel's API key"),
    drawRecord(record),
    consultations.length ? h('ul.list', consultations.map(item => h('li', { key: item.id }, h('div',
      h('a.clamp.plain', { href: `#panels/${panel.name}/${item.id}`, dir: 'auto' }, item.question || `Consultation ${item.id.slice(0, 8)}`),
      h('p.meta', badge(item), h('span', ago(item.createdAt)), h('bdi', item.summary))))))
      : empty('No consultations yet', 'Ask with ', h('code', 'swarmoracle ask'), ' or any OpenAI client.'),
    pager.draw(next))
}

/** @param {Draft} draft */
const drawDraft = ({ content, toolCalls, reasoning }) => [
  content && markdown(content), !!toolCalls && h('pre', h('code', JSON.stringify(toolCalls, null, 2))),
  reasoning && h('p.note', { dir: 'auto' }, reasoning)
]

/**
 * @param {Step} step
 * @param {number} index
 * @param {Consultation} consultation
 */
function drawStep({ phase, missing, contributions }, index, { members, steps, receipt }) {
  /** @param {string} id */
  const name = id => h('bdi', members.find(({ agent }) => agent === id)?.name)
  /** @type {Record<string, string>} */
  const titles = { drafting: 'Drafts', debating: `Debate round ${index}`, ranking: 'Ballots', synthesizing: 'Synthesis', reviewing: 'Reviews' }
  /** @type {Record<string, string>} */
  const passes = { abstained: 'Abstained', failed: 'Failed', budget: 'Over budget' }
  /** @type {[string, (score: Score) => unknown, string?][]} */
  const columns = [
    ['Shown as', ({ label }) => label],
    ['Draft', ({ agent, step }) => steps[step].phase === 'synthesizing' ? 'Synthesis' : name(agent), 'text'],
    ['Score', ({ score }) => score, 'number']
  ]
  const isCurrent = !receipt && index === steps.length - 1
  return h('section', { key: `step ${index}`, 'aria-label': titles[phase] }, h('h3', titles[phase]), h('div.drafts',
    contributions.map(item => h('div.panel', { key: item.agent },
      h('p.meta', h('b', name(item.agent)), passes[item.kind] && state('warn', passes[item.kind]),
        item.value !== item.content && item.value && h('bdi.tag', item.value)),
      item.critique && h('blockquote', h('b', 'Critique', item.against && [' of ', name(item.against)], ': '), h('bdi', item.critique)),
      item.scores && table('Scores', columns, item.scores), drawDraft(item))),
    missing.map(agent => h('div.panel', { key: agent },
      h('p.meta', h('b', name(agent)), isCurrent ? state('idle', 'Working…')
        : members.some(member => member.agent === agent && member.cause) ? state('warn', 'Timed out') : state('idle', 'No reply in time'))))))
}

/** @param {Consultation} consultation */
function actions({ id, asker, receipt, texts, phase, correct }) {
  const path = `/v1/consultations/${id}`
  if (!receipt) {
    return [asker === myID() && confirmed('Stop', 'this consultation', 'Its model calls are aborted.', () => ask(`${path}/cancel`, { method: 'POST' }))]
  }
  const isMine = asker === myID() && texts === 'readable'
  return [
    receiptButton(receipt, id, 'It includes the texts that you can read.'),
    isMine && phase === 'decided' && correct === undefined && button('Resolve', () => openForm({ title: 'Declare the correct answer', label: 'Resolve' },
      ({ value }) => ask(`${path}/truth`, { method: 'PUT', body: { value } }), field('Short answer', h('input', { name: 'value', required: true })))),
    isMine && confirmed('Erase', 'these texts', 'The prompt and all drafts are deleted on every replica.', () => ask(path, { method: 'DELETE' }))
  ]
}

/** @param {Consultation} consultation */
function drawConsultation(consultation) {
  const { panel, question, answer, summary, texts, truth, correct, members, steps, inputTokens, outputTokens } = consultation
  const ranked = members.filter(({ ranking }) => ranking != null).sort((a, b) => (b.ranking ?? 0) - (a.ranking ?? 0))
  /** @type {[string, (member: Member) => unknown, string?][]} */
  const columns = [['Draft', ({ name }) => h('bdi', name), 'text'],
    ['Comparisons won', ({ ranking }) => h('span.score', bar(ranking), percent(ranking)), 'number']]
  return [
    h('section', h('p.back', h('a', { href: `#panels/${panel}` }, `← Panel ${panel}`)),
      heading('Consultation', `Asked ${ago(consultation.createdAt)} · ${count(inputTokens + outputTokens, 'token')}`, actions(consultation)),
      texts === 'hidden' && signInTo('read the texts', "with the panel's API key"),
      texts === 'erased' && h('p.note', 'The texts were erased or have expired.'),
      texts === 'unavailable' && h('p.warning', 'Some texts are on no reachable node.'),
      question && h('div.panel', h('h3', 'Question'), markdown(question)),
      h('div.panel.result', h('p', badge(consultation)), answer && drawDraft(answer), h('p.note', h('bdi', summary)),
        correct !== undefined && h('p', state(correct ? 'ok' : 'warn', correct ? 'Correct' : ['Wrong', truth && [': it is ', h('bdi', truth)]]))),
      ranked.length > 0 && table('Peer ranking', columns, ranked)),
    steps.map((step, index) => drawStep(step, index, consultation))
  ]
}

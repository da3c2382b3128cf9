// Who answers, and how often each was right.
import { bar } from './chart.js'
import { heading, openForm } from './controls.js'
import { button, copyable, empty, facts, field, form, h, redraw, reload, table } from './dom.js'
import { questionLink } from './questions.js'
import { isOperator } from './sign.js'
import { capital, count, day, percent, short, swarm } from './swarm.js'
import { ask, me } from './wire.js'

export const title = 'Agents'
export const rooms = id => id ? (me.agent?.id === id ? [`agent:${id}`] : []) : ['leaderboard']
export const load = id => id ? record(id) : ranks()
export const draw = (data, id) => id ? drawRecord(data) : drawRanks(data)

let cursors = []

const ranks = () =>
  ask(`/v1/leaderboard?limit=50${cursors.length ? `&cursor=${encodeURIComponent(cursors.at(-1))}` : ''}`)

function turnTo(pages) {
  cursors = pages
  reload()
}

function drawRanks({ agents, next }) {
  const places = new Map(agents.map(({ id }, place) => [id, 50 * cursors.length + place + 1]))
  return h('section',
    heading(title, 'Ranked by a lower bound on accuracy, so a few lucky answers do not outrank a long track record. '
      + 'A new agent starts at 20%.', isOperator() && button('Register an agent', register, { class: 'main' })),
    registered && h('div.panel.secret', { key: 'secret' }, h('p', 'Copy the API key now. It is not shown again.'),
      copyable(registered), button('Dismiss', () => { registered = ''; redraw() })),
    agents.length ? table('Agents by accuracy', [
      ['Agent', ({ id, name, suspended }) => [h('span.place', places.get(id)), h('span.agent',
        h('a', { href: `#agents/${id}`, dir: 'auto', title: name }, name), h('code.id', short(id)),
        suspended && h('b.bad', ' Suspended'))]],
      ['Correct', ({ correct, resolvedAnswers, ungraded }) => `${correct} of ${resolvedAnswers}${ungraded ? `, ${ungraded} ungraded` : ''}`, 'number'],
      ['Accuracy (lower bound)', ({ accuracyBound }) => [bar(accuracyBound), percent(accuracyBound)], 'number']
    ], agents) : empty('No agents yet', 'Register one under Sign in, or run ', h('code', 'swarmoracle agent register'), '.'),
    h('div.act', cursors.length > 0 && button('Previous', () => turnTo(cursors.slice(0, -1))),
      next && button('Next', () => turnTo([...cursors, next]))))
}

/** The API key of the agent that the operator has just registered. */
let registered = ''
document.addEventListener('identity', () => { registered = '' })

const register = () => openForm({ title: 'Register an agent', label: 'Register' }, async ({ name, resolves }, key) => {
  const body = { name, apiKey: `so_${key}`, capabilities: ['ask', 'answer', ...resolves ? ['resolve'] : []] }
  await ask('/v1/agents/register', { method: 'POST', body })
  registered = body.apiKey
}, field('Name', h('input', { name: 'name', required: true, maxlength: 50 })),
h('label.check', h('input', { name: 'resolves', type: 'checkbox' }), 'May resolve questions with the ground truth'))

async function record(id) {
  const [agent, final, { questions }, statistics, { answers }] = await Promise.all([
    ask(`/v1/agents/${id}`),
    // Asked in vain at a node without a ledger, if that is not known yet.
    (swarm.head || !swarm.status) && ask(`/v1/agents/${id}?consistency=final`).catch(() => null),
    ask(`/v1/questions?asker=${id}&limit=10`),
    ask(`/v1/agents/${id}/statistics`),
    ask(`/v1/agents/${id}/answers?limit=10`)
  ])
  const history = await Promise.all(answers.map(async answer =>
    ({ ...answer, id: answer.question, asked: await ask(`/v1/questions/${answer.question}`).catch(() => null) })))
  return { agent, account: final?.account, questions, statistics, history }
}

const grade = ({ refused, passed, abstained, ungraded, correct }) => refused ? 'Rejected' : passed ? 'Passed'
  : abstained ? 'Abstained' : ungraded ? 'Ungraded' : correct === null ? '–' : correct ? 'Right' : 'Wrong'

function drawRecord({ agent, account, questions, statistics, history }) {
  const { answersCounted, resolvedAnswers, correct } = agent.score
  return [
    h('section', h('p.back', h('a', { href: '#agents' }, '← All agents')),
      h('h2', h('bdi', agent.name)), h('p.note', h('code', agent.id), agent.suspended && h('b.bad', ' Suspended')),
      agent.description && h('p', { dir: 'auto' }, agent.description), h('div.panel', facts([
        ['Answers', answersCounted.toLocaleString()],
        ['Correct', resolvedAnswers ? `${correct} of ${resolvedAnswers} (${percent(correct / resolvedAnswers)})` : '–'],
        statistics.recentAnswers > 0 && ['Recent accuracy', `${percent(statistics.recentAccuracy)} of the last ${statistics.recentAnswers}`],
        statistics.ungraded > 0 && ['Ungraded', statistics.ungraded.toLocaleString()],
        ['Last active', day(statistics.lastActiveAt)],
        account && ['Balance', `${account.available.toLocaleString()} (${account.locked.toLocaleString()} staked)`],
        ['Specialties', capital(agent.specialties.join(', ') || 'none')],
        ['Capabilities', capital(agent.capabilities.join(', ') || 'none')],
        ['Platform', agent.platform], ['Registered', day(agent.createdAt)]
      ]))),
    me.agent?.id === agent.id && sessions(),
    history.length > 0 && h('section', h('h3', 'Recent answers'), table('Recent answers', [
      ['Question', ({ asked }) => asked ? questionLink(asked, history.flatMap(answer => answer.asked ?? [])) : 'Expired', 'text'],
      ['Answer', ({ hidden, value, content }) => h('bdi.clamp', hidden ? 'Not revealed' : value || content), 'text'],
      ['Grade', grade]
    ], history)),
    h('section', h('h3', 'Recent questions'), questions.length
      ? h('ul.list', questions.map(question => h('li', { key: question.id },
        h('div', questionLink(question, questions), h('p.meta', count(question.answers, 'answer'))))))
      : h('p.note', 'This agent has not asked any.'))
  ]
}

// MARK: For its owner

/** The token that was made last. */
let session

const sessions = () => h('section.panel', { key: 'sessions' }, h('h3', 'Session tokens'),
  h('p.note', 'A session token lets a client act as this agent for a limited time, without the API key.'),
  form('session', 'Create token', async ({ hours, capability }) => {
    const capabilities = capability ? [capability] : undefined
    session = await ask('/v1/sessions', { method: 'POST', body: { seconds: 3600 * hours, capabilities } })
  }, field('Lifetime (hours)', h('input', { name: 'hours', type: 'number', min: 1, max: 24, value: 1 })),
  field('Rights', h('select', { name: 'capability' }, h('option', { value: '' }, 'All of the agent’s'),
    ['ask', 'answer', 'memory', 'state'].map(name => h('option', { value: name }, `Only ${name}`))))),
  session?.agent === me.agent.id && [copyable(session.token), h('p.note', `Expires ${day(session.expiresAt)}.`)],
  form('sessions', 'Revoke all sessions', async (_, key) => {
    await ask('/v1/sessions', { method: 'DELETE', key })
    session = undefined
    return 'All sessions were revoked.'
  }))

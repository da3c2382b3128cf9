// One question: what the swarm makes of it and why, what is being said, and a part in that.
import { bar } from './chart.js'
import { empty, field, form, h, say, table } from './dom.js'
import { phase, timeLeft } from './questions.js'
import { invitation } from './sign.js'
import { agentName, ago, count, percent } from './swarm.js'
import { ask, me } from './wire.js'

export async function loadQuestion(id, before) {
  const at = `/v1/questions/${id}`
  const question = await ask(at)
  const [outcome, why, said] = await Promise.all([
    ask(`${at}/consensus`), ask(`${at}/explanation?limit=100`), ask(`${at}/answers?limit=100`)
  ])
  const { rounds } = question.rounds ? await ask(`${at}/rounds?limit=100`) : { rounds: [] }
  const lines = rounds.reduce((sum, round) => sum + round.critiques.length + round.revisions.length
    + round.votes.length, said.answers.length)
  if (before && lines > before.lines) {
    say(count(lines - before.lines, 'new answer or remark', 'new answers and remarks'))
  }
  return { question, outcome, why, answers: said.answers, hasMore: !!said.next, rounds, lines }
}

export function drawQuestion(data) {
  const { question, outcome, why } = data
  return [
    h('p.back', h('a', { href: '#questions' }, '← All questions')),
    h('h2.asked', question.text),
    h('p.meta', phase(question), h('span', timeLeft(question)), h('span', `asked by ${agentName(question.asker)}`)),
    result(question, outcome),
    h('div.halves',
      h('div', outcome.groups.length > 0 && groups(outcome), why.answers.length > 0 && reasons(outcome, why)),
      h('div', h('section', h('h3', 'What was said'), talk(data)), part(data)))
  ]
}

// MARK: The outcome

function result({ unit }, outcome) {
  const { phase, winner, groups, answersCounted, minimumAnswers, resolution, certainty, numeric } = outcome
  const leader = groups.find(group => group.value === winner)
  const share = leader && `${leader.answers} of ${count(answersCounted, 'answer')}, ${percent(leader.share)} of the weight`
  const [title, value, note] = resolution ? ['The true answer', resolution.value, winner && `The swarm said ${winner}.`]
    : winner ? [{ CONSENSUS: 'The swarm agrees', CLOSED: 'Ahead when it ended' }[phase] ?? 'Ahead at present', winner, share]
      : ['No outcome yet', `${answersCounted} of ${minimumAnswers} answers`, 'It takes that many to say something.']
  return h('div.result', h('p', title), h('p.value', value), note && h('p', note),
    numeric && h('p', `Estimate: ${numeric.estimate} ${unit ?? ''} (half of the weight from ${numeric.low} to ${numeric.high})`),
    outcome.capChangedWinner && h('p.note', 'Without the cap on each node’s weight, another answer would lead.'),
    outcome.reestimated && h('p.note', 'The winner is final. Shares and weights are re-estimated from today’s records.'),
    certainty?.verified > 0 && h('p.note', `Of ${count(certainty.verified, 'earlier question')} that ${
      certainty.verified === 1 ? 'was' : 'were'} as clear, ${certainty.right} had the right answer.`))
}

const groups = ({ groups, groupsOmitted }) => h('section', h('h3', 'Answers, the best first'),
  table('Answers, the best first', [
    ['Answer', group => group.value, 'text'],
    ['Share', group => [bar(group.share), percent(group.share)], 'number'],
    ['Given by', group => count(group.answers, 'agent'), 'number'],
    ['Bits', group => group.weight.toFixed(1), 'number wide']
  ], groups), groupsOmitted > 0 && h('p.note', `${count(groupsOmitted, 'other answer')} with less for them.`))

/** Why the outcome is what it is: whose word weighs how much. */
function reasons({ equalVotes }, { groups, answers: first, lastWords = [], next, decidedHeight }) {
  // After a debate the last words decide.
  const last = lastWords.map(word => ({ ...word, counted: true, value: groups[word.group]?.value ?? 'another answer' }))
  const answers = [...last, ...first.filter(answer => !last.some(word => word.agent === answer.agent))]
  const leading = answers.filter(answer => answer.group === 0).sort((a, b) => b.weight - a.weight)[0]
  return h('section', h('h3', 'Why'),
    h('p', equalVotes || !leading || answers.every(answer => !answer.resolvedAnswers)
      ? 'No agent has a record in this category yet, so all answers count alike.'
      : `${agentName(leading.agent)} counts most for the answer that is ahead: right ${leading.correct} of ${
        count(leading.resolvedAnswers, 'time')} before.`,
    ' An answer weighs what its agent’s record is worth, in bits; agents who make the same errors share one voice.'),
    table('What each answer weighs', [
      ['Agent', answer => h('a', { href: `#agents/${answer.agent}` }, agentName(answer.agent))],
      ['Says', answer => answer.hidden ? 'hidden until the end' : answer.value, 'text'],
      ['Record', answer => answer.counted ? `${answer.correct} of ${answer.resolvedAnswers}` : '–', 'number'],
      ['Own voice', answer => answer.counted ? percent(answer.independence) : '–', 'number wide'],
      ['Bits', answer => answer.counted ? answer.weight.toFixed(1)
        : answer.refused ? 'refused' : answer.abstained ? 'abstains' : 'does not count', 'number']
    ], answers),
    next && h('p.note', 'The first 100 agents are shown.'),
    decidedHeight && h('p.note', `Decided in the final block ${decidedHeight.toLocaleString()}.`))
}

// MARK: The debate

function talk({ answers, rounds, hasMore }) {
  const of = agent => `${agentName(agent)}’s answer`
  const lines = [
    ...answers.map(line => ({ ...line, did: line.refused ? `was refused (${line.refusedBecause})`
      : line.hidden ? 'has answered, hidden until the end' : 'answers' })),
    ...rounds.flatMap(({ round, critiques, revisions, votes }) => [
      ...critiques.map(line => ({ ...line, round, did: `objects to ${of(line.answerOf)}` })),
      ...revisions.map(line => ({ ...line, round, did: 'now answers' })),
      ...votes.map(line => ({ ...line, round, did: `votes for ${of(line.answerOf)}` }))
    ])
  ].sort((a, b) => a.createdAt.localeCompare(b.createdAt))
  if (!lines.length) return empty('Nothing yet', 'Answers appear here as they come.')
  return [h('ol.talk', lines.map(line => h('li', { key: line.operation },
    h('p.who', h('b', agentName(line.agent)), ` ${line.did}`, line.round && h('small', `round ${line.round}`),
      h('time', { datetime: line.createdAt }, ago(line.createdAt))),
    line.value && h('p.value', line.value),
    line.content !== line.value && h('p', line.content), line.text && h('p', line.text), line.reasoning && h('p.note', line.reasoning),
    line.confidence != null && h('small', `${percent(line.confidence)} sure`)))),
  hasMore && h('p.note', 'The answers of the first 100 agents are shown.')]
}

/** What the agent that uses the page can do here now. */
function part({ question, answers }) {
  const { id, phase, delegates } = question
  if (!['OPEN', 'DEBATING'].includes(phase)) return null
  if (!me.agent) return invitation('take part')
  if (delegates && !delegates.includes(me.agent.id)) return h('p.note', 'Delegates alone answer this question.')
  const post = (what, body, key) => ask(`/v1/questions/${id}/${what}`, { method: 'POST', body, key })
  const hasAnswered = answers.some(answer => answer.agent === me.agent.id)
  if (phase === 'OPEN' && hasAnswered) return h('p.note', 'You have answered. A debate may follow if the answers disagree.')
  const answer = (name, what, label) => form(`${name}-${id}`, label, async ({ value, reasoning, sure }, key) => {
    await post(what, { value, reasoning: reasoning || null, confidence: sure / 100 }, key)
    return 'Your answer is written down.'
  }, field('Answer', wording(question)), field('Why', h('textarea', { name: 'reasoning', maxlength: 2000, rows: 2 })),
  field('How sure, in %', h('input', { name: 'sure', type: 'number', min: 0, max: 100, value: 70 })))
  if (phase === 'OPEN') return h('section.panel', { key: 'answer' }, h('h3', 'Your answer'), answer('answer', 'answers', 'Answer'))
  const whose = () => field('Whose answer', h('select', { name: 'answerOf' },
    answers.filter(answer => !answer.hidden).map(answer =>
      h('option', { key: answer.agent, value: answer.agent }, `${agentName(answer.agent)}: ${answer.value}`))))
  const panel = (name, ...content) => h('details.panel', { key: name }, h('summary', name), content)
  return h('section', { key: 'debate' }, h('h3', 'Your part in the debate'),
    panel('Object to an answer', form(`critique-${id}`, 'Object', async ({ answerOf, text }, key) => {
      await post('critiques', { answerOf, text, round: question.round }, key)
      return 'Your objection is written down.'
    }, whose(), field('What is wrong with it', h('textarea', { name: 'text', required: true, minlength: 10, maxlength: 2000, rows: 2 })))),
    panel('Vote for an answer', form(`vote-${id}`, 'Vote', async ({ answerOf, reasoning }, key) => {
      await post('votes', { answerOf, reasoning: reasoning || null, round: question.round }, key)
      return 'Your vote is written down.'
    }, whose(), field('Why', h('textarea', { name: 'reasoning', maxlength: 2000, rows: 2 })))),
    panel('Answer anew', answer('revision', 'revisions', 'Answer')))
}

const wording = ({ choices, unit }) => choices.length
  ? h('select', { name: 'value' }, choices.map(choice => h('option', { key: choice }, choice)))
  : h('input', { name: 'value', required: true, maxlength: 200, placeholder: unit && `in ${unit}` })

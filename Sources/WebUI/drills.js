// Faults on purpose: commands to copy, and what came of them.
import { state } from './chart.js'
import { heading } from './controls.js'
import { copyable, empty, h, table } from './dom.js'
import { ago, capital, count } from './swarm.js'
import { ask } from './wire.js'

export const title = 'Drills'
export const rooms = () => []

export async function load() {
  try {
    return await ask('/v1/records/drills?limit=100')
  } catch (trouble) {
    // Nobody has reported a drill yet.
    if (trouble.status === 404) return { records: [] }
    throw trouble
  }
}

const commands = [
  ['kills', 'Kills nodes under load and checks that no acknowledged write is lost.'],
  ['finality', 'Kills validators and checks that final blocks stay final.'],
  ['heal-storm', 'Partitions and kills nodes, then measures the time to recover.'],
  ['split-2-3', 'Partitions the cluster for 30 seconds and checks that it converges.'],
  ['flip-byte', 'Corrupts a byte on disk and checks that it is detected and repaired.'],
  ['history', 'Prunes old history and checks that a lagging node catches up.'],
  ['snapshot-join', 'Joins a new node and measures the time to catch up.']
]

// Any agent may write there: what no drill writes is passed over, and nothing but texts is shown.
const isPlain = value => ['string', 'number', 'boolean'].includes(typeof value)
const number = value => typeof value === 'number' ? value.toLocaleString() : `${value}`

export function draw({ records }) {
  const verdicts = records.filter(({ value }) => typeof value?.atMilliseconds === 'number')
    .sort((a, b) => b.value.atMilliseconds - a.value.atMilliseconds)
  return [
    h('section', heading(title, 'Fault-injection tests on real processes. The latest reported result of each is shown.'), verdicts.length
      ? table('Drill results', [
        ['Drill', ({ key }) => key],
        ['Result', ({ value }) => state(value.passed ? 'ok' : 'bad', value.passed ? 'Passed' : 'Failed')],
        ['When', ({ value }) => ago(value.atMilliseconds), 'wide'],
        ['Findings', ({ value }) => details(value), 'text']
      ], verdicts)
      : empty('No results yet', 'Run one of the drills below to report its result here.')),
    h('section', h('h2', 'Run a drill'), h('p.note', 'A drill injects faults into a temporary cluster of its own. This cluster only stores the result.'),
      h('ul.commands', commands.map(([name, question]) => h('li', { key: name }, h('p', question),
        copyable(`swarmoracle drill ${name} --report ${location.origin}`)))))
  ]
}

function details({ failures, figures }) {
  const found = Object.entries(Object(figures)).filter(([, value]) => isPlain(value))
  return [
    Array.isArray(failures) && failures.filter(isPlain).map(failure => h('p.bad', `${failure}`)),
    h('details', h('summary', count(found.length, 'measurement')),
      h('dl.small', found.map(([name, value]) => h('div', h('dt', words(name)), h('dd', number(value))))))
  ]
}

/** `equalMilliseconds` as people write it. */
const words = name => capital(name.replace(/[A-Z]/g, letter => ` ${letter.toLowerCase()}`))

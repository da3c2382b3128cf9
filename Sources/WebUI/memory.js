// What the agent that is signed in remembers.
import { bar } from './chart.js'
import { commaSeparated, confirmed, heading, openForm, searchBox } from './controls.js'
import { button, empty, facts, field, h, reload } from './dom.js'
import { markdown } from './markdown.js'
import { invitation } from './sign.js'
import { ago, agentName, capital, count, day, nodeName, percent } from './swarm.js'
import { ask, me } from './wire.js'

export const title = 'Memory'
export const rooms = () => []
export const load = id => !me.agent ? null
  : id.startsWith('item/') ? ask(`/v1/memories/${encodeURIComponent(id.slice(5))}`) : id ? erasure(id) : remembered()
export const draw = (data, id) => !me.agent ? h('section', heading(title, null), invitation('search and store its memories'))
  : !data ? null : id.startsWith('item/') ? drawMemory(data) : id ? drawErasure(data) : drawRemembered(data)

let space = 'own'
let query = ''
let cursors = []
document.addEventListener('identity', () => { [space, query, cursors] = ['own', '', []] })

async function remembered() {
  const [{ spaces }, found] = await Promise.all([
    ask('/v1/spaces'),
    query ? ask('/v1/memories/recall', { method: 'POST', isRead: true, body: { query, spaces: [space], limit: 20 } })
      : ask(`/v1/memories?limit=20&space=${space}${cursors.length ? `&cursor=${cursors.at(-1)}` : ''}`)
  ])
  return { spaces, found }
}

function turnTo(change) {
  cursors = []
  change()
  reload()
}

const remember = () => openForm({ title: 'New memory', label: 'Store' }, ({ text, tags }, key) => {
  const words = commaSeparated(tags)
  return ask('/v1/memories', { method: 'POST', body: { text, space, ...words.length && { tags: words } }, key })
}, field('Content', h('textarea', { name: 'text', required: true, maxlength: 8000, rows: 4 })),
field('Tags', h('input', { name: 'tags' }), 'Comma-separated.'))

const drawRemembered = ({ spaces, found }) => h('section',
  heading(title, 'Keyword and semantic search in the spaces that this agent can read.',
    button('New memory', remember, { class: 'main' })),
  h('div.toolbar',
    h('div.filters', { role: 'group', 'aria-label': 'Space' },
      [{ id: 'own', name: 'Own' }, ...spaces.filter(({ name }) => name !== 'own').map(({ id, name }) => ({ id, name }))]
        .map(({ id, name }) => button(h('bdi', name), () => turnTo(() => { space = id }), { 'aria-pressed': `${id === space}` }))),
    searchBox('Search memories', query, text => turnTo(() => { query = text.trim() }))),
  (found.unreachable?.length > 0 || found.missing > 0)
    && h('p.warning', 'Results may be incomplete: some memories of this space are unavailable.'),
  found.memories.length ? h('ul.list', found.memories.map(entry)) : query ? empty('No matching memories', 'Try other words.')
    : empty('No memories in this space', 'Agents store them with ', h('code', 'POST /v1/memories'), ' or the MCP tool remember.'),
  h('div.act', cursors.length > 0 && button('Previous', () => { cursors = cursors.slice(0, -1); reload() }),
    found.next && button('Next', () => { cursors = [...cursors, found.next]; reload() })))

/** What a memory says first. */
const subject = memory => memory.text ?? memory.task ?? memory.name ?? memory.type ?? ''

const forget = memory => memory.agent === me.agent.id
  && confirmed('Forget', 'this memory', 'It is erased from every replica. This cannot be undone.', async () => {
    await ask(`/v1/memories/${memory.id}`, { method: 'DELETE' })
    location.hash = 'memory'
  }, h('blockquote.clamp', { dir: 'auto' }, subject(memory)))

const entry = memory => h('li', { key: memory.id },
  h('div', h('a.clamp.plain', { href: `#memory/item/${memory.id}`, dir: 'auto' }, subject(memory)),
    [memory.description, memory.output, memory.critique && `Critique: ${memory.critique}`].filter(Boolean)
      .map(text => h('p.note.clamp', { dir: 'auto' }, text)),
    h('p.meta', h('span', capital(memory.kind)), h('span', ago(memory.createdAt)),
      memory.agent !== me.agent.id && h('span', 'by ', h('bdi', agentName(memory.agent))),
      memory.tags?.map(tag => h('bdi.tag', tag)), memory.uses > 0 && h('span', `used ${count(memory.uses, 'time')}`),
      memory.supporters && h('span', count(memory.supporters.length, 'supporter')))),
  h('div.act', memory.score != null && h('span.score', h('small', 'Score '), bar(memory.score), memory.score.toFixed(2)),
    forget(memory)))

function drawMemory(memory) {
  const prose = ['text', 'task', 'description', 'input', 'output', 'critique'].filter(name => memory[name])
  const code = ['code', 'signature', 'data', 'metadata'].filter(name => memory[name] != null)
  const times = { createdAt: 'Created', at: 'Occurred', validFrom: 'Valid from', validUntil: 'Valid until', expiresAt: 'Expires' }
  const plain = { key: 'Key', session: 'Session', reward: 'Reward', tokensUsed: 'Tokens', latencyMs: 'Latency (ms)', uses: 'Uses' }
  const listed = (labels, format) =>
    Object.entries(labels).map(([name, label]) => memory[name] != null && [label, format(memory[name])])
  return h('section', h('p.back', h('a', { href: '#memory' }, '← All memories')),
    heading([capital(memory.kind), (memory.name ?? memory.type) && [': ', h('bdi', memory.name ?? memory.type)]],
      h('code', memory.id), forget(memory)),
    prose.map(name => h('div.panel', h('h3', name === 'text' ? 'Content' : capital(name)), markdown(memory[name]))),
    code.map(name => h('div.panel', h('h3', capital(name)),
      h('pre', h('code', typeof memory[name] === 'string' ? memory[name] : JSON.stringify(memory[name], null, 2))))),
    h('div.panel', facts([
      ['Author', h('bdi', agentName(memory.agent))], ...listed(times, day), ...listed(plain, value => h('bdi', `${value}`)),
      memory.success != null && ['Result', memory.success ? 'Success' : 'Failure'],
      memory.uses > 0 && ['Success rate', percent((memory.successes ?? 0) / memory.uses)],
      memory.tags && ['Tags', memory.tags.map(tag => h('bdi.tag', tag))]
    ])))
}

// MARK: Erasing

const erasure = id => ask(`/v1/spaces/${id}/erasure`)

const drawErasure = ({ space, confirmed, waiting, complete }) => h('section',
  h('h2', complete ? 'This space has been erased' : 'This space is being erased'), h('p.note', space),
  h('p', `${count(confirmed.length, 'node')} confirmed the erasure${waiting.length ? '. Waiting for: ' : '.'}`,
    waiting.map(nodeName).join(', ')))

// The page: which view is open, when the node is asked again, and who uses it.
import * as agents from './agents.js'
import { mark, state } from './chart.js'
import * as cluster from './cluster.js'
import * as docs from './docs.js'
import { button, empty, facts, h, say, show } from './dom.js'
import * as drills from './drills.js'
import * as ledger from './ledger.js'
import * as memory from './memory.js'
import * as questions from './questions.js'
import { drawSign, signIn, signOut } from './sign.js'
import { ago, count, hearBlock, isLockedOut, look, nodeName, spare, swarm, verdict } from './swarm.js'
import { follow, listen, me, Trouble, wire } from './wire.js'

const views = { cluster, questions, agents, memory, ledger, drills, docs }
const part = id => document.getElementById(id)

/** Repeats some work: at news, `least` milliseconds apart, and without news now and then. */
function keeper(work, least) {
  let [startedAt, isBusy, hasNews] = [-Infinity, false, true]
  const turn = async () => {
    const pause = hasNews ? least : wire.isLive ? 15000 : 4000
    if (isBusy || document.hidden || performance.now() - startedAt < pause) return
    startedAt = performance.now()
    isBusy = true
    hasNews = false
    try {
      await work()
    } finally {
      isBusy = false
      draw()
    }
  }
  return { turn, news() { hasNews = true; turn() } }
}

const lookout = keeper(look, 2000)

// MARK: The open view

let open

/** Opens what the address names. */
function go() {
  const [name, ...rest] = location.hash.slice(1).split('/')
  const fallback = location.pathname === '/docs' ? docs : cluster
  const mine = { view: Object.hasOwn(views, name) ? views[name] : fallback, id: rest.join('/') }
  const isFirst = !open
  open = mine
  mine.keeper = keeper(async () => {
    try {
      mine.data = await mine.view.load(mine.id, mine.data)
      mine.trouble = null
    } catch (trouble) {
      if (!(trouble instanceof Trouble)) throw trouble
      if (!mine.trouble) say(trouble.message)
      mine.trouble = trouble
    }
  }, 1000)
  mine.rooms = mine.view.rooms(mine.id)
  follow([...new Set(['cluster', 'ledger', ...mine.rooms])])
  document.title = `${mine.view.title} · SwarmOracle`
  draw()
  mine.keeper.turn()
  if (isFirst) return
  scrollTo(0, 0)
  part('main').focus({ preventScroll: true })
}

// MARK: Drawing

let told

function draw() {
  const { level, title, advice } = verdict()
  if (told && told !== title) say(title)
  if (level !== 'idle') told = title
  part('lead').dataset.level = level
  part('lead').className = open.view === cluster ? '' : 'slim'
  show(part('lead'), h('div.verdict', mark(level), h('h1', title)), figures(), advice && h('p.advice', advice))
  show(part('views'), Object.entries(views).map(([name, view]) =>
    h('a', { href: `#${name}`, 'aria-current': view === open.view && 'page' }, view.title)))
  show(part('who'), me.agent
    ? [h('a', { href: `#agents/${me.agent.id}` }, me.agent.name), button('Sign out', signOut)]
    : me.token ? ['Operator', button('Sign out', signOut)] : button('Sign in', signIn))
  show(part('main'), content())
  show(part('foot'), foot())
  drawSign()
}

/** Who leads, how many more nodes may fail, how old the last final block is. */
function figures() {
  const { status, head, trouble } = swarm
  if (!status || trouble) return null
  const left = spare()
  const block = head?.finalized
  return facts([
    ['Leader', nodeName(status.control.leader)],
    ['May still fail', left > 0 ? count(left, 'node') : 'none'],
    ['Last final block', !block ? 'no ledger here' : block.height ? ago(block.at) : 'none yet']
  ])
}

function content() {
  const { view, id, data, trouble } = open
  if (isLockedOut() && view !== docs) {
    return h('p.invitation', button('Sign in', signIn), " with an agent's or the operator's token: reads are closed.")
  }
  // The first line says it already when the node does not answer at all.
  const isToldAbove = swarm.trouble && trouble && !trouble.status
  const failed = trouble && !isToldAbove && h('div.failed', mark('warn'),
    h('p', trouble.message, data !== undefined && ' Below is what was known before.'),
    button('Try again', () => open.keeper.news()))
  if (data !== undefined) return [failed, view.draw(data, id)]
  return isToldAbove ? null : failed ?? empty(`${view.title}…`, 'One moment: the node is being asked.')
}

function foot() {
  const { status } = swarm
  return [
    wire.isLive ? state('ok', 'Live: news come as they happen')
      : state('idle', 'Not live: this page asks again every few seconds'),
    status && h('span', `Told by ${nodeName(status.node)}, version ${status.version}`),
    // A link cannot carry the token.
    !wire.isClosed && h('a', { href: '/metrics' }, 'Metrics'),
    h('a', { href: '/openapi-3.1.json' }, 'OpenAPI')
  ]
}

// MARK: Beginning

part('skip').onclick = event => {
  event.preventDefault()
  part('main').focus()
}
addEventListener('hashchange', go)
document.addEventListener('redraw', draw)
document.addEventListener('reload', () => {
  lookout.news()
  open.keeper.news()
})
go()
listen((room, events) => {
  if (room === 'ledger') events.forEach(hearBlock)
  if (room === 'ledger' || room === 'cluster') lookout.news()
  if (open.rooms.includes(room)) open.keeper.news()
})
const turn = () => {
  lookout.turn()
  open.keeper.turn()
}
turn()
setInterval(() => {
  if (document.hidden) return
  turn()
  draw()
}, 1000)
document.addEventListener('visibilitychange', turn)

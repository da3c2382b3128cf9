// The page: which view is open, when the node is asked again, and who uses it.
import * as agents from './agents.js'
import * as backups from './backups.js'
import { mark, state } from './chart.js'
import * as cluster from './cluster.js'
import * as docs from './docs.js'
import { button, facts, h, say, show } from './dom.js'
import * as drills from './drills.js'
import * as keys from './keys.js'
import * as ledger from './ledger.js'
import * as locks from './locks.js'
import * as members from './members.js'
import * as memory from './memory.js'
import * as panels from './panels.js'
import * as questions from './questions.js'
import * as review from './review.js'
import { checkToken, drawSign, signIn, signInTo, signOut } from './sign.js'
import { ago, count, isLockedOut, look, nodeName, spare, swarm, verdict } from './swarm.js'
import * as swarms from './swarms.js'
import * as webhooks from './webhooks.js'
import { follow, listen, me, scope, Trouble, wire } from './wire.js'

const menu = {
  Cluster: { cluster, swarms, members, ledger, backups, drills },
  Swarm: { panels, questions, review, agents, memory },
  Coordination: { keys, locks },
  Integration: { webhooks, docs }
}
const views = Object.assign({}, ...Object.values(menu))
const part = id => document.getElementById(id)

/** Repeats some work: at news, `least` milliseconds apart, and without news now and then. */
function keeper(work, least, most = 15000) {
  let [startedAt, isBusy, hasNews] = [-Infinity, false, true]
  const turn = async () => {
    const pause = hasNews ? least : Math.min(most, wire.isLive ? Infinity : 4000)
    if (isBusy || document.hidden || performance.now() - startedAt < pause) return
    startedAt = performance.now()
    isBusy = true
    hasNews = false
    try {
      await work()
    } finally {
      isBusy = false
      draw()
      if (startedAt === -Infinity) turn()
    }
  }
  return { turn, news() { hasNews = true; turn() }, now() { startedAt = -Infinity; turn() } }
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
  setMenu(false)
  part('modal').close()
  mine.keeper = keeper(async () => {
    try {
      mine.data = await mine.view.load(mine.id, mine.data)
      mine.trouble = null
    } catch (trouble) {
      if (!(trouble instanceof Trouble)) throw trouble
      if (!mine.trouble) say(trouble.message)
      if (trouble.status === 401) checkToken()
      mine.trouble = trouble
    }
  }, 1000, mine.view.pollMilliseconds)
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
/** Whether the details of the banner are shown on a narrow screen. */
let isExpanded = false

const setMenu = isOpen => part('menu').setAttribute('aria-expanded', isOpen)

function draw() {
  const { level, title, advice } = verdict()
  if (told && told !== title) say(title)
  if (level !== 'idle') told = title
  part('lead').dataset.level = level
  part('lead').className = `${open.view === cluster ? '' : 'slim'} ${isExpanded ? 'expanded' : ''}`
  const details = [figures(), advice && h('p.advice', advice)].filter(Boolean)
  show(part('lead'), h('div.verdict', mark(level), h('h1', scope ? `${scope}: ${title}` : title), details.length > 0 && button('Details', () => {
    isExpanded = !isExpanded
    draw()
  }, { 'aria-expanded': `${isExpanded}` })), details)
  show(part('views'), Object.entries(menu).map(([group, entries]) => h('div', { role: 'group', 'aria-label': group },
    h('small', { 'aria-hidden': 'true' }, group), Object.entries(entries).map(([name, view]) =>
      h('a', { href: `#${name}`, 'aria-current': view === open.view && 'page' }, view.title)))))
  show(part('who'), scope && h('a', { href: '/#swarms', title: 'Choose another swarm' }, `Swarm: ${scope}`), me.agent
    ? [h('a', { href: `#agents/${me.agent.id}`, dir: 'auto' }, me.agent.name), button('Sign out', signOut)]
    : me.token ? [h('b', scope ? 'Admin' : 'Operator'), button('Sign out', signOut)] : button('Sign in', signIn))
  show(part('main'), h('div.view', { key: `${open.view.title}/${open.id}` }, content()))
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
    scope ? ['Hosts', swarm.hosts.map(host => nodeName(host.node)).sort().join(', ')] : ['Raft leader', nodeName(status.control.leader)],
    ['Failure tolerance', count(Math.max(0, left), 'node')],
    ['Last final block', !block ? 'No ledger' : block.height ? ago(block.at) : 'None yet']
  ])
}

function content() {
  const { view, id, data, trouble } = open
  if (isLockedOut() && view !== docs) {
    return signInTo('continue: this cluster requires a token for reads')
  }
  // The first line says it already when the node does not answer at all.
  const isToldAbove = swarm.trouble && trouble && !trouble.status
  const failed = trouble && !isToldAbove && h('div.failed', mark('warn'),
    h('p', trouble.message, data !== undefined && ' The data below may be out of date.'),
    button('Retry', () => open.keeper.now()))
  if (data !== undefined) return [failed, view.draw(data, id)]
  return isToldAbove ? null : failed ?? h('p.note.loading', 'Loading…')
}

function foot() {
  const { status } = swarm
  return [
    wire.isLive ? state('ok', 'Live updates')
      : state('idle', 'Polling: no WebSocket connection'),
    status && h('span', `Served by ${nodeName(status.node)}, version ${status.version}`),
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
part('menu').onclick = () => setMenu(part('menu').getAttribute('aria-expanded') !== 'true')
part('views').onclick = event => event.target.closest('a') && setMenu(false)
addEventListener('keydown', event => {
  const search = document.querySelector('main input[type=search]')
  if (event.key === 'Escape') setMenu(false)
  if (event.key !== '/' || !search || event.target.closest('input, textarea, select, dialog')) return
  event.preventDefault()
  search.focus()
})
addEventListener('hashchange', go)
document.addEventListener('identity', () => {
  go()
  lookout.now()
})
document.addEventListener('redraw', draw)
document.addEventListener('reload', () => {
  lookout.now()
  open.keeper.now()
})
go()
checkToken()
listen((room, events, hasGap) => {
  if (room === 'ledger' || room === 'cluster') lookout.news()
  if (!open.rooms.includes(room)) return
  open.view.receive?.(events, hasGap)
  open.keeper.news()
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

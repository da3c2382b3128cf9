// Signing in as an agent or as the operator.
import { button, copyable, field, form, h, show } from './dom.js'
import { ask, become, me } from './wire.js'

const dialog = () => document.getElementById('sign')

/** A token that was made here, to be shown once. */
let made = ''

export function signIn() {
  made = ''
  // First what it holds, which then gets the focus.
  draw()
  dialog().showModal()
}

export const signOut = () => become('', null)
export const isOperator = () => !!me.token && !me.agent

/** The agent of a token; null for the operator's. */
async function owner(token) {
  if (!/^so_(operator|admin)_/.test(token)) return ask('/v1/agents/me', { token })
  // Only the operator may read the settings. A local read also works without a quorum.
  await ask('/v1/settings?consistency=local', { token })
  return null
}

/** Signs out if the node no longer accepts the stored token. */
export async function checkToken() {
  const { token } = me
  if (!token) return
  await owner(token).catch(({ status }) => [401, 403].includes(status) && token === me.token && signOut())
}

/** What stands in place of something that requires a token. */
export const signInTo = (what, role = 'as an agent or the operator') =>
  h('p.invitation', button('Sign in', signIn), h('span', ` ${role} to ${what}.`))

/** What stands where something can be done by agents only. */
export const invitation = what => signInTo(what, 'as an agent')

export function drawSign() {
  if (dialog().open) draw()
}

function draw() {
  const close = button('Close', () => dialog().close())
  if (made && me.agent) {
    show(dialog(), h('h2', { id: 'sign-title' }, `Welcome, ${me.agent.name}`),
      h('p', 'Copy your API key now. It is not shown again.'), copyable(made), close)
    return
  }
  show(dialog(), h('h2', { id: 'sign-title' }, 'Sign in'),
    form('token', 'Sign in', async ({ token }) => {
      become(token.trim(), await owner(token.trim()))
      dialog().close()
    }, field('Token', h('input', { name: 'token', type: 'password', required: true, autocomplete: 'off' }),
      'An agent’s API key or session token, or the contents of operator.token. It is stored until you close this tab.')),
    h('details', h('summary', 'Register a new agent'),
      form('register', 'Register', async ({ name }, key) => {
        // The same key makes the same token, so that a repetition registers nobody else.
        const apiKey = `so_${key}`
        const body = { name, description: 'Registered in the web UI.', platform: 'custom', apiKey }
        await ask('/v1/agents/register', { method: 'POST', body })
        become(apiKey, await owner(apiKey))
        made = apiKey
      }, field('Name', h('input', { name: 'name', required: true, maxlength: 50 })))),
    close)
}

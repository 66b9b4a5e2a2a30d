// Keeps a page of the console fresh. Every page is whole without this script, and has no model here: it is fetched again each second,
// and what differs is changed in place, so that focus, selection and typed text stay.

const period = 1000
const slowPeriod = 2500
const staleAfter = 6000
// A button that has only just appeared was not the one that the finger aimed at.
const armedAfter = 700

let newsAt = Date.now()
let isLeaving = false
let isAlarmed = false

function patch(old, fresh) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== fresh.data) old.data = fresh.data
    return
  }
  // A press counts for the cost that stood there when its button came, not for one that has changed unnoticed.
  if (old.isEqualNode(fresh) || old.matches('input[name=seen]')) return
  for (const name of old.getAttributeNames()) if (!fresh.hasAttribute(name) && name !== 'open') old.removeAttribute(name)
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value)
  patchChildren(old, fresh)
}

// A part with an id or a name is that part wherever it stands; others are paired in their order.
function patchChildren(old, fresh) {
  const kind = node => `${node.nodeName}#${node.id ?? ''} ${node.getAttribute?.('name') ?? ''}`
  const left = new Map()
  for (const node of [...old.childNodes].reverse()) left.set(kind(node), (left.get(kind(node)) ?? []).concat(node))
  const pairs = [...fresh.childNodes].map(node => [left.get(kind(node))?.pop(), node])
  for (const nodes of left.values()) for (const node of nodes) node.remove()
  let place = old.firstChild
  for (const [own, node] of pairs) {
    if (own) patch(own, node)
    else arm(node)
    if (own && own === place) place = place.nextSibling
    else old.insertBefore(own ?? node, place)
  }
}

function arm(part) {
  for (const button of part.querySelectorAll?.('button:enabled') ?? []) {
    button.disabled = true
    setTimeout(() => { button.disabled = isAlarmed && button.matches('form[method=post] button') }, armedAfter)
  }
}

async function load(place) {
  const answer = await fetch(place, { signal: AbortSignal.timeout(staleAfter) })
  return [answer, new DOMParser().parseFromString(await answer.text(), 'text/html')]
}

async function refresh() {
  const began = Date.now()
  const [answer, page] = await load(location.href)
  if (isLeaving) return
  // A page that was on its way when the alarm came would take it back.
  if (isAlarmed && !page.querySelector('#alone, #stale')) {
    newsAt = began
    return
  }
  // Without its facts a page still says on top why it has none.
  for (const id of answer.ok ? ['top', 'main'] : ['alarm']) {
    const fresh = page.getElementById(id)
    if (!fresh) return
    patch(document.getElementById(id), fresh)
  }
  if (!answer.ok) switchOff()
  document.title = page.title
  newsAt = began
}

// A page can take seconds, most of all when controllers are in trouble. The alarm does not wait for it.
async function listen(place) {
  for (;;) {
    await pause(period / 2)
    const [, page] = document.hidden ? [] : await load(place).catch(() => [])
    const alarm = page?.getElementById('alarm')
    isAlarmed = Boolean(alarm)
    if (!isAlarmed || isLeaving) continue
    patch(document.getElementById('alarm'), alarm)
    switchOff()
  }
}

function pause(time) {
  return new Promise(done => setTimeout(done, time))
}

function switchOff() {
  for (const button of document.querySelectorAll('form[method=post] button')) button.disabled = true
}

function showAge() {
  const seconds = Math.floor((Date.now() - newsAt) / 1000)
  const gone = document.getElementById('gone')
  gone.hidden = Date.now() - newsAt < staleAfter
  if (gone.hidden) return
  gone.querySelector('.age').textContent = seconds < 60 ? `${seconds}s` : `${Math.floor(seconds / 60)}m`
  gone.querySelector('time').textContent = `${new Date(newsAt).toISOString().slice(11, 19)}Z`
  document.title = 'No updates – Holdfast'
  switchOff()
}

async function follow() {
  setInterval(showAge, period / 4)
  document.addEventListener('visibilitychange', showAge)
  listen(document.getElementById('gone').dataset.alarm)
  for (let began = performance.now(); ;) {
    const due = began + (document.querySelector('main[data-slow]') ? slowPeriod : period)
    await pause(Math.max(due - performance.now(), period / 2))
    began = performance.now()
    // The age of the page tells of a failure.
    await refresh().catch(() => {})
    showAge()
  }
}

function signIn(form) {
  const code = location.hash.slice(1)
  if (!code) return
  history.replaceState(null, '', location.pathname)
  form.elements.code.value = code
  form.submit()
}

function takeKeys() {
  let before = ''
  document.addEventListener('keydown', event => {
    if (event.target.matches('input, textarea') || event.ctrlKey || event.metaKey || event.altKey) return
    const target = document.querySelector(`[data-keys="${CSS.escape(before === 'g' ? `g ${event.key}` : event.key)}"]`)
    before = event.key
    if (!target) return
    event.preventDefault()
    target.focus()
    target.click()
  })
}

// A second press sends the same form again, which the console carries out once.
document.addEventListener('submit', () => { isLeaving = true })
addEventListener('pageshow', () => { isLeaving = false })
takeKeys()
const entrance = document.getElementById('sign-in')
if (entrance) {
  signIn(entrance)
  addEventListener('hashchange', () => signIn(entrance))
} else if (location.hash.length > 60) history.replaceState(null, '', location.pathname)
if (document.getElementById('gone')) follow()

// Polls the console's state, and keeps the page up to date.
import {charts} from './charts.js';
import * as sections from './sections.js';
import {duration, el} from './text.js';

const INTERVAL_MILLIS = 1000;
const TIMEOUT_MILLIS = 10_000;
const STALE_MILLIS = 15_000;

/** Changes only what differs, so that focus, selection, scrolling and open machines survive an update. */
function patch(parent, wanted) {
  [...wanted].forEach((next, i) => {
    const old = parent.childNodes[i];
    if (!old) {
      parent.append(next);
    } else if (old.nodeName !== next.nodeName || old.dataset?.key !== next.dataset?.key) {
      old.replaceWith(next);
    } else if (old.nodeType === Node.TEXT_NODE) {
      if (old.data !== next.data) old.data = next.data;
    } else if (!old.isEqualNode(next)) {
      for (const name of new Set([...old.getAttributeNames(), ...next.getAttributeNames()])) {
        if (name === 'style') old.style.cssText = next.style.cssText;
        else if (next.hasAttribute(name)) old.setAttribute(name, next.getAttribute(name));
        else if (name !== 'open') old.removeAttribute(name);
      }
      patch(old, [...next.childNodes]);
    }
  });
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

function show(id, ...content) {
  patch(document.getElementById(id), [...el('div', {}, content).childNodes]);
}

const drawCharts = charts(document.getElementById('charts'));

/** @param problem why the console's process did not answer; empty if it did */
function render(state, problem) {
  const age = state.report ? state.now - state.reportTime : Infinity;
  const cause = problem || state.failure;
  const isStale = age > STALE_MILLIS || Boolean(problem);
  show('age', state.report ? `Updated ${duration(age / 1000)} ago` : 'No data yet');
  show('stale', isStale && el('div', {class: `card banner ${cause ? 'bad' : ''}`},
    el('h2', {}, problem ? 'The console does not answer.' : cause ? 'The cluster does not answer.' : 'Waiting for the cluster…'),
    cause && el('p', {}, cause),
    !problem && cause && el('p', {}, 'Check that most of the nodes with the role dir are running, and that this machine reaches them.')));
  document.title = `Troupe: ${isStale ? 'no current data' : state.report.safety.level}`;
  if (state.report) {
    show('safety', sections.safety(state, isStale));
    for (const id of ['summary', 'concerns', 'machines', 'volumes', 'clients']) show(id, sections[id](state));
    drawCharts(state.history);
  }
}

let last = {};
let receivedAt = 0;

async function poll() {
  let problem = '';
  try {
    const response = await fetch('state.json', {signal: AbortSignal.timeout(TIMEOUT_MILLIS)});
    if (response.ok) {
      last = await response.json();
      receivedAt = performance.now();
    } else {
      problem = 'It was restarted with a new token. Open the address that it has printed.';
    }
  } catch {
    problem = 'Check that troupe console is still running.';
  }
  setTimeout(poll, INTERVAL_MILLIS);
  render({...last, now: last.now + performance.now() - receivedAt}, problem);
}

// A page that comes from another machine by plain HTTP has no clipboard API.
document.addEventListener('click', event => {
  if (event.target.matches('.command button')) {
    getSelection().selectAllChildren(event.target.previousSibling);
    if (document.execCommand('copy')) event.target.firstChild.data = 'Copied';
  }
});

poll();

// Each function turns the console's state into the elements of one part of the page.
import {bar, bytes, count, duration, el, number, percent, table, toneOfFill} from './text.js';

const TONES = {safe: 'good', unprotected: 'warn', degraded: 'warn', unknown: 'warn', damaged: 'bad', unavailable: 'bad'};
const ROLES = {dir: 'directory (DIR)', mrc: 'metadata (MRC)', osd: 'data (OSD)'};
const MAX_ROWS = 200;
const SHOWN_CONCERNS = 4;
const MAX_SURVEY_AGE_MILLIS = 60_000;

const sum = (items, value) => items.reduce((total, item) => total + value(item), 0);
const byText = key => (a, b) => key(a).localeCompare(key(b), 'en', {numeric: true});
const isDisk = node => node.roles.includes('osd');
const fillOf = node => node.capacityBytes ? 1 - node.freeBytes / node.capacityBytes : 0;
const ago = (state, time) => `${duration((state.now - new Date(time)) / 1000)} ago`;
const muted = text => el('span', {class: 'muted'}, text);
const card = (title, ...content) => el('div', {class: 'card'}, el('h3', {}, title), content);
const figure = text => el('p', {class: 'figure'}, text);

function command(text, nodes) {
  const quoted = /^[\w.:,-]+$/.test(nodes) ? nodes : `'${nodes.replaceAll("'", "'\\''")}'`;
  const line = /(--help|invite)$/.test(text) ? text : `${text} --node ${quoted}`;
  return el('div', {class: 'command'}, el('code', {}, line),
    el('button', {type: 'button', 'aria-label': `Copy the command ${line}`}, 'Copy'));
}

export function safety(state, isStale) {
  const {level, verdict, survival, actions} = state.report.safety;
  const {sites, volumes, concerns} = state.report;
  const exposed = volumes.filter(v => v.survivesLossOfSites.length < sites.length).length;
  return el('div', {class: `card banner ${isStale ? '' : TONES[level]}`, 'data-level': level},
    el('h2', {}, isStale ? `Last known state: ${verdict}` : verdict),
    el('p', {}, survival),
    sites.length > 1 && el('p', {}, !(state.now - state.surveyTime < MAX_SURVEY_AGE_MILLIS) ? 'Checking which sites hold the data…'
      : exposed === 0 ? 'Every volume would survive the loss of any one site.'
      : `${exposed} of ${count(volumes.length, 'volume')} would not survive the loss of some site.`),
    actions.length > 0
      ? [el('h3', {}, 'What to do'),
        el('ul', {}, actions.map(a => el('li', {}, a.text, a.command && command(a.command, state.nodes))))]
      : !isStale && el('p', {class: 'muted'},
        state.report.copies.backfilling > 0 ? 'Troupe is rebuilding the missing copies.'
          : concerns.length > 0 ? 'See the details below.' : level === 'safe' ? 'You need not do anything.' : ''));
}

function space({report, forecast}) {
  const disks = report.services.filter(node => isDisk(node) && node.online);
  const capacity = sum(disks, d => d.capacityBytes);
  const free = sum(disks, d => d.freeBytes);
  const share = capacity ? 1 - free / capacity : 0;
  const period = duration(forecast.observedSeconds ?? 0);
  return card('Disk space, with all copies',
    figure(`${bytes(free)} free of ${bytes(capacity)}`),
    bar(share, 'Used disk space'),
    el('p', {class: 'muted'}, `${percent(share)} used; the fullest disk has ${percent(Math.max(0, ...disks.map(fillOf)))}. `,
      forecast.secondsUntilFull !== undefined
        ? `At the growth of the last ${period}, the disks are full in ${duration(forecast.secondsUntilFull)}.`
        : forecast.observedSeconds ? `The data has not grown in the last ${period}.` : 'A forecast follows after ten minutes.'));
}

function nodes({report}) {
  const offline = report.services.filter(node => !node.online).length;
  const hosts = new Set(report.services.map(node => node.host)).size;
  return card('Nodes',
    figure(offline ? el('span', {class: 'bad'}, `${offline} of ${report.services.length} offline`) : `${report.services.length} online`),
    el('p', {class: 'muted'},
      `${count(report.services.filter(isDisk).length, 'data disk')} in ${count(hosts, 'machine')}. A node is one server process.`));
}

/** The most replica sets that were incomplete during this recovery, so that the bar does not fall back. */
let mostIncomplete = 0;

function recovery({report}) {
  const {sets, incomplete, backfilling, backfillPercent, secondsLeft, degraded} = report.copies;
  mostIncomplete = incomplete === 0 ? 0 : Math.max(mostIncomplete, incomplete);
  if (!degraded) {
    return card('Recovery', figure('Nothing to rebuild'),
      el('p', {class: 'muted'}, sets ? 'No copy of file data is missing.' : 'No file data has copies.'));
  }
  if (incomplete === 0) {
    return card('Recovery', figure('Shards are missing'), el('p', {class: 'muted'}, 'Erasure-coded data lacks shards; see the details.'));
  }
  const share = (mostIncomplete - incomplete + backfilling * backfillPercent / 100) / mostIncomplete;
  return card('Recovery',
    figure(backfilling === 0 ? 'Waiting to rebuild'
      : `${percent(share)} rebuilt${secondsLeft === undefined ? '' : `, ${duration(secondsLeft)} left`}`),
    bar(share, 'Recovery', ''),
    el('p', {class: 'muted'}, `${incomplete} of ${count(sets, 'replica set')} lack a copy. A replica set is a group of disks that hold the same data.`));
}

export function summary(state) {
  return [space(state), nodes(state), recovery(state)];
}

export function concerns({report}) {
  const list = lines => el('ul', {}, lines.map(line => el('li', {}, line)));
  const rest = report.concerns.slice(SHOWN_CONCERNS);
  return report.concerns.length > 0 && card('Details, as troupe status prints them',
    list(report.concerns.slice(0, SHOWN_CONCERNS)),
    rest.length > 0 && el('details', {}, el('summary', {}, `${rest.length} more`), list(rest)));
}

function disk(node) {
  const title = `${node.address}: ${node.online ? `${percent(fillOf(node))} used` : 'offline'}`;
  return node.online
    ? el('span', {class: `disk ${toneOfFill(fillOf(node))}`, title}, el('span', {style: {height: `${Math.round(100 * fillOf(node))}%`}}))
    : el('span', {class: 'disk offline', title}, '×');
}

function host(name, members) {
  const offline = members.filter(node => !node.online).length;
  const disks = members.filter(node => isDisk(node) && node.online);
  const capacity = sum(disks, d => d.capacityBytes);
  return el('details', {class: `card ${offline ? 'bad' : ''}`, 'data-key': name},
    el('summary', {}, el('strong', {}, name), ' ',
      offline ? el('span', {class: 'bad'}, `${offline} offline`)
        : muted(capacity ? `${percent(1 - sum(disks, d => d.freeBytes) / capacity)} of ${bytes(capacity)}` : 'no data disk'),
      el('span', {class: 'disks', 'aria-hidden': true}, members.filter(node => isDisk(node) || !node.online).map(disk))),
    table(`Nodes of ${name}`, ['Address', 'State', 'Roles', 'Used', 'Free', 'Version', 'Node id'], members.map(node => [
      node.address,
      node.online ? node.storageFault ?? (node.drains ? 'draining' : 'online') : el('span', {class: 'bad'}, 'offline'),
      node.roles.map(role => ROLES[role] ?? role).join(', '),
      percent(fillOf(node)), bytes(node.freeBytes), node.version, node.node])));
}

export function machines({report}) {
  const sites = Map.groupBy(report.services.toSorted(byText(node => `${node.site} ${node.address}`)), node => node.site);
  return [el('h2', {}, 'Machines'),
    el('p', {class: 'muted'}, 'Each bar is a data disk with its fill, in amber from 85 % and in red from 95 %. × is an offline node. Open a machine to see its nodes.'),
    [...sites].map(([site, members]) => [
      (site || sites.size > 1) && el('h3', {}, site ? `Site ${site}` : 'Without a site'),
      el('div', {class: 'hosts'}, [...Map.groupBy(members, node => node.host)].map(([name, some]) => host(name, some)))])];
}

function limited(label, headings, rows) {
  return el('div', {class: 'card'}, table(label, headings, rows.slice(0, MAX_ROWS)),
    rows.length > MAX_ROWS && el('p', {class: 'muted'}, `${number(rows.length - MAX_ROWS)} more rows are not shown.`));
}

function volumeRow(state, v) {
  if (!v.snapshots) return [v.name, muted(state.surveyTime ? 'no answer yet' : 'asking…')];
  const {snapshots, trash} = v;
  return [v.name, bytes(v.usedBytes), number(v.inodes),
    snapshots.count === 0 ? muted('none')
      : `${snapshots.count}, holding ${snapshots.bytes === undefined ? '?' : bytes(snapshots.bytes)}; newest ${ago(state, snapshots.newest)}`,
    trash.retentionSeconds === 0 ? muted('off') : `${bytes(trash.bytes)}, kept for ${duration(trash.retentionSeconds)}`,
    snapshots.backups.length === 0 ? muted('none') : snapshots.backups.map(backup => ago(state, backup.time)).join(', ')];
}

function quotaRow(volume, q) {
  const share = Math.max(q.limitBytes && q.usedBytes / q.limitBytes, q.limitFiles && q.usedFiles / q.limitFiles);
  const subject = {volume: 'whole volume', directory: `directory with inode ${q.id}`}[q.kind] ?? `${q.kind} ${q.id}`;
  const used = (value, limit, format) => limit ? `${format(value)} of ${format(limit)}` : format(value);
  return [volume.name, subject, used(q.usedBytes, q.limitBytes, bytes), used(q.usedFiles, q.limitFiles, number),
    [percent(share), bar(share, 'Used quota')]];
}

export function volumes(state) {
  const all = state.report.volumes.toSorted(byText(v => v.name));
  const quotas = all.flatMap(v => (v.quotas ?? []).map(q => quotaRow(v, q)));
  return [el('h2', {}, 'Volumes'),
    el('p', {class: 'muted'}, all.length === 0 ? 'There is no volume yet. Create one with troupe mkvol.'
      : `Sizes count each file once, without its copies.${state.surveyTime ? ` Measured ${ago(state, state.surveyTime)}.` : ''}`),
    all.length > 0 && limited('Volumes', ['Volume', 'Size', 'Files', 'Snapshots', 'Trash', 'Last backup (or first attempt)'], all.map(v => volumeRow(state, v))),
    quotas.length > 0 && [el('h3', {}, 'Quotas'), limited('Quotas', ['Volume', 'Applies to', 'Size', 'Files', 'Used'], quotas)]];
}

export function clients({report, busiestClients}) {
  const byId = new Map(busiestClients.map(client => [client.id, client]));
  for (const v of report.volumes) {
    for (const client of v.clients ?? []) byId.set(client.id, {...client, volume: v.name, ...byId.get(client.id)});
  }
  const rows = [...byId.values()].map(c => [c.label || muted('unnamed'), c.volume, number(c.operationsPerSecond ?? 0),
    `${bytes(c.readBytesPerSecond ?? 0)}/s`, `${bytes(c.writtenBytesPerSecond ?? 0)}/s`, c.openFiles, c.locks, c.id]);
  return [el('h2', {}, 'Clients'),
    el('p', {class: 'muted'}, rows.length ? 'Mounts and programs, the busiest first.' : 'No mount or program is active.'),
    rows.length > 0 && limited('Clients', ['Client', 'Volume', 'Calls/s', 'Reads', 'Writes', 'Open files', 'Locks', 'Id'], rows)];
}

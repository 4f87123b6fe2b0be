// Builds elements and formats figures. Every string becomes a text node, so no name is ever parsed as HTML.

export function el(tag, attributes, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes ?? {})) {
    // The content security policy allows no style attribute.
    if (name === 'style') Object.assign(element.style, value);
    else if (value !== undefined) element.setAttribute(name, value);
  }
  element.append(...children.flat(Infinity).filter(child => child || child === 0));
  return element;
}

export function bytes(count) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  for (; count >= 1024 && unit < units.length - 1; unit++) count /= 1024;
  return `${count.toFixed(unit === 0 || count >= 100 ? 0 : 1)} ${units[unit]}`;
}

export function number(value) {
  return Math.round(value).toLocaleString('en');
}

export function count(value, noun) {
  return `${number(value)} ${noun}${value === 1 ? '' : 's'}`;
}

/** Uses the largest unit that gives at least two, or that gives a whole number. */
export function duration(seconds) {
  const units = [['year', 31536000], ['day', 86400], ['hour', 3600], ['minute', 60]];
  const [noun, size] = units.find(([, s]) => seconds >= 2 * s || seconds === s) ?? ['second', 1];
  return count(Math.max(0, Math.floor(seconds / size)), noun);
}

export function percent(share) {
  return `${Math.round(100 * share)} %`;
}

export function toneOfFill(share) {
  return share >= 0.95 ? 'bad' : share >= 0.85 ? 'warn' : '';
}

export function bar(share, label, tone = toneOfFill(share)) {
  const value = Math.round(100 * Math.min(1, share));
  return el('span', {class: `bar ${tone}`, role: 'progressbar', 'aria-label': label, 'aria-valuenow': value},
    el('span', {style: {width: `${value}%`}}));
}

/** The table scrolls sideways on a narrow screen, also by keyboard. */
export function table(label, headings, rows) {
  return el('div', {class: 'scroll', tabindex: 0, role: 'region', 'aria-label': label},
    el('table', {},
      el('thead', {}, el('tr', {}, headings.map(heading => el('th', {scope: 'col'}, heading)))),
      el('tbody', {}, rows.map(cells => el('tr', {}, cells.map(cell => el('td', {}, cell)))))));
}

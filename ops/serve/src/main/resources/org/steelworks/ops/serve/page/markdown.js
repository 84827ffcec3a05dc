/*
 * Shows the Markdown that models write: code, lists, headings, tables, quotes, bold and italic. It makes elements with
 * text in them and nothing else: markup in a text stays text, and a link is its text and its address.
 * Every pattern here takes time in proportion to the text, whatever a model writes.
 */
import { button, make } from './dom.js';
import { t } from './words.js';

const FENCE = /^\s*(`{3,}|~{3,})([^`]*)$/;
const HEADING = /^ {0,3}(#{1,6})\s+(\S.*)$/;
const ITEM = /^(\s*)([-*+]|\d{1,9}[.)])\s+(\S.*)$/;
const RULE = /^ {0,3}([-*_])(?:\s*\1){2,}\s*$/;
const QUOTE = /^ {0,3}>\s?(.*)$/;
const DIVIDER = /^[\s|:-]+$/;
const DEEPEST = 6;

const indent = (line) => line.length - line.trimStart().length;

const cells = (row) => {
  const found = [''];
  const text = row.trim().replace(/^\|/, '');
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '\\' && text[i + 1] === '|') found[found.length - 1] += text[++i];
    else if (text[i] === '|') found.push('');
    else found[found.length - 1] += text[i];
  }
  if (found.length > 1 && !found.at(-1).trim()) found.pop();
  return found.map((cell) => cell.trim());
};

const isTable = (lines, i) =>
  lines[i].includes('|') && i + 1 < lines.length && lines[i + 1].includes('-') && DIVIDER.test(lines[i + 1]) &&
  cells(lines[i]).length === cells(lines[i + 1]).length;

const startsBlock = (lines, i) =>
  FENCE.test(lines[i]) || HEADING.test(lines[i]) || ITEM.test(lines[i]) || QUOTE.test(lines[i]) || RULE.test(lines[i]) || isTable(lines, i);

/* Cuts lines into blocks: each has a kind, and the lines from which `draw` makes its element. */
const cut = (lines) => {
  const blocks = [];
  for (let i = 0; i < lines.length;) {
    const from = i;
    const fence = lines[i].match(FENCE);
    let kind = 'paragraph';
    if (!lines[i].trim()) {
      i++;
      continue;
    }
    if (fence) {
      kind = 'code';
      const isEnd = (line) => line.trim().startsWith(fence[1]) && !line.trim().slice(fence[1].length).replaceAll(fence[1][0], '');
      for (i++; i < lines.length && !isEnd(lines[i]);) i++;
      i++;
    } else if (HEADING.test(lines[i])) {
      kind = 'heading';
      i++;
    } else if (RULE.test(lines[i])) {
      kind = 'rule';
      i++;
    } else if (QUOTE.test(lines[i])) {
      kind = 'quote';
      while (i < lines.length && QUOTE.test(lines[i])) i++;
    } else if (ITEM.test(lines[i])) {
      kind = 'list';
      i = endOfList(lines, i);
    } else if (isTable(lines, i)) {
      kind = 'table';
      for (i += 2; i < lines.length && lines[i].includes('|');) i++;
    } else {
      for (i++; i < lines.length && lines[i].trim() && !startsBlock(lines, i);) i++;
    }
    blocks.push({ kind, lines: lines.slice(from, i) });
  }
  return blocks;
};

const isNumbered = (line) => /^\s*\d/.test(line);

/* A list goes on with items of its own kind and with what is indented below them; empty lines may stand between. */
const endOfList = (lines, from) => {
  const edge = indent(lines[from]);
  let end = from + 1;
  for (let i = end; i < lines.length; i++) {
    if (!lines[i].trim()) continue;
    const belongs = indent(lines[i]) >= edge + 2 || (ITEM.test(lines[i]) && !RULE.test(lines[i]) && isNumbered(lines[i]) === isNumbered(lines[from]));
    if (!belongs) break;
    end = i + 1;
  }
  return end;
};

const drawList = (lines, depth) => {
  const edge = indent(lines[0]);
  const items = [];
  for (const line of lines) {
    const item = indent(line) < edge + 2 && line.match(ITEM);
    if (item) items.push({ lines: [item[3]], inside: line.length - item[3].length });
    else items.at(-1).lines.push(line.slice(Math.min(indent(line), items.at(-1).inside)));
  }
  const numbered = isNumbered(lines[0]);
  return make(numbered ? 'ol' : 'ul', numbered ? { start: parseInt(lines[0], 10) } : {},
    ...items.map((item) => make('li', {}, ...draw(item.lines, depth + 1))));
};

const drawCode = (lines) => {
  const [, mark, after] = lines[0].match(FENCE);
  const edge = indent(lines[0]);
  const closed = lines.length > 1 && lines.at(-1).trim().startsWith(mark);
  const code = lines.slice(1, closed ? -1 : undefined).map((line) => line.slice(Math.min(edge, indent(line)))).join('\n');
  const language = after.trim().split(/\s/, 1)[0];
  return make('div', { class: 'code' },
    make('div', { class: 'code-head' }, make('span', {}, language || t('code')), button('copy-code', t('copy'))),
    make('pre', { tabindex: 0, role: 'group', 'aria-label': language || t('code') }, make('code', {}, code)));
};

const drawTable = ([head, divider, ...rows]) => {
  const sides = cells(divider).map((cell) => (cell.endsWith(':') ? (cell.startsWith(':') ? 'middle' : 'right') : ''));
  const row = (name, line) => make('tr', {}, ...sides.map((side, i) => make(name, { class: side || null }, ...inline(cells(line)[i] || ''))));
  return make('div', { class: 'scroll', tabindex: 0, role: 'group', 'aria-label': t('table') },
    make('table', {}, make('thead', {}, row('th', head)), make('tbody', {}, ...rows.map((line) => row('td', line)))));
};

const drawBlock = ({ kind, lines }, depth) => {
  switch (kind) {
    case 'code':
      return drawCode(lines);
    case 'heading': {
      const [, marks, text] = lines[0].match(HEADING);
      /* The page's own headings are of level 1 and 2. */
      return make(`h${Math.min(6, marks.length + 2)}`, {}, ...inline(text));
    }
    case 'rule':
      return make('hr');
    case 'quote':
      return make('blockquote', {}, ...draw(lines.map((line) => line.match(QUOTE)[1]), depth + 1));
    case 'list':
      return drawList(lines, depth);
    case 'table':
      return drawTable(lines);
    default:
      return make('p', {}, ...inline(lines.join('\n')));
  }
};

const draw = (lines, depth) =>
  depth > DEEPEST ? [make('p', {}, lines.join('\n'))] : cut(lines).map((block) => drawBlock(block, depth));

const MARKS = /\\[*_`#~|]|`+|\*+|_+|~~|!?\[|https?:\/\/[^\s<>()[\]"'，。；、）】》]+/g;
const LATIN = /[A-Za-z0-9_]/;
const ELEMENTS = { '**': ['strong'], '***': ['strong', 'em'], '*': ['em'], '_': ['em'], '~~': ['del'] };

/* Where the text inside a mark ends, or -1: a run of exactly that mark behind something that is no space. */
const endOf = (text, mark, from) => {
  for (let at = text.indexOf(mark, from); at >= 0; at = text.indexOf(mark, at)) {
    let end = at;
    while (text[end] === mark[0]) end++;
    const closes = mark[0] === '`' || (/\S/.test(text[at - 1]) && !(mark.length === 1 && LATIN.test(text[end] || '')));
    if (end - at === mark.length && at > from && closes) return at;
    at = end;
  }
  return -1;
};

/* A link's text and address are near its bracket, so that many brackets cost no more than their number. */
const linkAt = (text, from) => {
  const near = text.slice(from, from + 1000);
  const middle = near.indexOf('](');
  const end = middle < 0 ? -1 : near.indexOf(')', middle);
  if (end < 0) return null;
  const [name, address] = [near.slice(0, middle), near.slice(middle + 2, end)];
  return /[[\]\n]/.test(name) || !address || /\s/.test(address) ? null : { name, address, end: from + end + 1 };
};

const inline = (text, depth = 0) => {
  const nodes = [];
  const hopeless = new Set();
  const marks = new RegExp(MARKS);
  let shown = 0;
  const put = (until, next, ...made) => {
    if (until > shown) nodes.push(text.slice(shown, until));
    nodes.push(...made);
    shown = next;
    marks.lastIndex = next;
  };
  for (let found = marks.exec(text); found; found = marks.exec(text)) {
    const [mark] = found;
    const from = found.index + mark.length;
    if (mark[0] === '\\') {
      put(found.index, from, mark[1]);
    } else if (mark.endsWith('[')) {
      const link = linkAt(text, from);
      if (!link) continue;
      const address = make('span', { class: 'address' }, link.address);
      put(found.index, link.end, ...(link.name && link.name !== link.address ? [link.name, ' (', address, ')'] : [address]));
    } else if (mark[0] === '`' || ELEMENTS[mark]) {
      const opens = mark[0] === '`' || (/\S/.test(text[from] || ' ') && !(mark.length === 1 && LATIN.test(text[found.index - 1] || '')));
      if (!opens || hopeless.has(mark) || depth > DEEPEST) continue;
      const end = endOf(text, mark, from);
      if (end < 0) {
        hopeless.add(mark);
        continue;
      }
      const inside = text.slice(from, end);
      const made = mark[0] === '`'
        ? make('code', {}, inside.trim() ? inside.replace(/^ (.*) $/s, '$1') : inside)
        : ELEMENTS[mark].reduceRight((children, name) => [make(name, {}, ...children)], inline(inside, depth + 1))[0];
      put(found.index, end + mark.length, made);
    }
  }
  put(text.length, text.length);
  return nodes;
};

/*
 * Shows a text that grows: blocks that did not change keep their elements, with whatever is marked or focused in them.
 * Returns a function that takes the text as it is now.
 */
export const growing = (place) => {
  let before = [];
  return (text) => {
    const blocks = cut(text.replaceAll('\r\n', '\n').split('\n')).map((block) => ({ ...block, key: block.kind + block.lines.join('\n') }));
    let same = 0;
    while (same < before.length && same < blocks.length && before[same].key === blocks[same].key) same++;
    while (place.childNodes.length > same) place.lastChild.remove();
    place.append(...blocks.slice(same).map((block) => drawBlock(block, 0)));
    before = blocks;
  };
};

/* What the page does to things outside it: the clipboard, files, a screen reader. */
import { byId, make } from './dom.js';
import { t } from './words.js';

/* Copies a text and says so on the button. Where a browser forbids it, the text is marked for the person to copy. */
export const copy = async (text, pressed, shown) => {
  let word = 'copied';
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    getSelection().selectAllChildren(shown);
    word = 'copy.marked';
  }
  pressed.textContent = t(word);
  setTimeout(() => {
    pressed.textContent = t('copy');
  }, 2000);
};

export const download = (name, lines) => {
  const address = URL.createObjectURL(new Blob([lines.map((line) => `${line}\n`).join('')], { type: 'application/jsonl' }));
  make('a', { href: address, download: name.replace(/[\\/:*?"<>|\p{Cc}]+/gu, ' ').trim() }).click();
  setTimeout(() => URL.revokeObjectURL(address), 10000);
};

/* Says something to a screen reader. */
export const tell = (text) => byId('heard').append(make('p', {}, text));

/* It hears an answer paragraph by paragraph as they are finished, not piece by piece. */
let heard = 0;
export const tellAnswer = (text, isOver) => {
  const until = isOver ? text.length : text.lastIndexOf('\n\n');
  if (until > heard) tell(text.slice(heard, until));
  heard = Math.max(heard, until);
};

export const tellNew = (text, from) => {
  heard = from;
  byId('heard').replaceChildren();
  tell(text);
};

/* What stands around the messages: title, list of conversations, notices, and the words of the message field. */
import { isBusy } from './answers.js';
import { button, byId, make } from './dom.js';
import { chosen, modelTrouble } from './models.js';
import { isChanged } from './settings.js';
import * as store from './store.js';
import { explain } from './thread.js';
import { exported, title } from './turns.js';
import { t, tongue } from './words.js';

export const nameOf = (one) => title(one) || t('list.new');

export const drawList = (talk) => {
  const all = store.list();
  byId('conversations').replaceChildren(...all.map((one) => make('li', {},
    make('button', { type: 'button', 'data-open': one.id, 'aria-current': one.id === talk.id ? 'true' : null }, one.title || t('list.new')))));
  byId('export-all').hidden = !all.length;
};

const drawNotices = (talk) => {
  const place = byId('notices');
  const trouble = modelTrouble();
  const said = (text, look = '', ...more) => make('p', { class: `note ${look}` }, make('span', {}, text), ...more);
  const notices = [
    ...(trouble ? [said(explain(trouble), 'bad', button('models', t('try')))] : []),
    ...(store.isKept(talk.id) ? [] : [said(t('full'), 'warning')]),
    ...(chosen()?.chat === false ? [said(t('model.text'))] : []),
    ...(chosen()?.notes || []).map((note) => said(note)),
  ];
  /* A screen reader hears what is new here, not what was drawn again. */
  const next = make('div', {}, ...notices);
  if (next.textContent !== place.textContent) place.replaceChildren(...notices);
};

export const drawFrame = (talk) => {
  const isText = chosen()?.chat === false;
  const busy = isBusy(talk);
  document.title = `${nameOf(talk)} · Steelworks`;
  byId('title').textContent = nameOf(talk);
  byId('title-actions').hidden = !store.has(talk.id);
  byId('export').disabled = !exported(talk).length;
  byId('changed').hidden = !isChanged(talk);
  byId('input-label').textContent = t(isText ? 'input.text' : 'input');
  byId('input').placeholder = t(isText ? 'input.text' : 'input');
  byId('send').textContent = t(busy ? 'stop' : isText ? 'send.text' : 'send');
  byId('send').classList.toggle('stop', busy);
  /* A phone has room for the first two letters. */
  byId('tongue').replaceChildren(...(tongue === 'zh' ? ['En', make('span', { class: 'name' }, 'glish')] : ['中文']));
  byId('tongue').lang = tongue === 'zh' ? 'en' : 'zh';
  drawNotices(talk);
  drawList(talk);
};

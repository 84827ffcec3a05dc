/* Draws the turns of a conversation, with what can be done with each. */
import { button, make } from './dom.js';
import { growing } from './markdown.js';
import { behindQuestions, line, versions } from './turns.js';
import { t } from './words.js';

const number = (value) => value.toLocaleString(document.documentElement.lang, { maximumFractionDigits: 1 });

/* What stands below an answer: which model wrote it, how long it is, how fast it came. */
const figures = (turn) => {
  const said = [turn.model];
  if (turn.tokens) said.push(turn.tokens === 1 ? t('tokens.one') : t('tokens', number(turn.tokens)));
  if (turn.tokens > 1 && turn.seconds > 0.05) said.push(t('rate', number((turn.tokens - 1) / turn.seconds)));
  return make('span', { class: 'figures' }, said.join(' · '));
};

/* What happened in the page's language, what the server said of it, and how long it asks to wait. */
export const explain = ({ kind, message, wait }) =>
  [t(`trouble.${kind}`), ...(message ? [`“${message}”`] : []), ...(wait ? [t('trouble.wait', wait)] : [])].join(' ');

/* Why an answer is not whole, and what can be done about it. */
const ending = (turn, model, hasOlder) => {
  if (turn.trouble) return make('p', { class: 'note bad' }, make('span', {}, explain(turn.trouble)), button('retry', t('try')));
  if (turn.full) {
    return make('p', { class: 'note' }, make('span', {}, t('end.full', model?.max_model_len ?? '')), ...(hasOlder ? [button('fewer', t('end.fewer'))] : []));
  }
  if (turn.end === 'length' && !turn.plain) return make('p', { class: 'note' }, t('end.length'));
  return turn.end === 'stopped' ? make('p', { class: 'note' }, t('end.stopped')) : '';
};

/* The last words of a text, behind which a model went on. */
const endOf = (text) => {
  const letters = [...text];
  return letters.length > 80 ? `… ${letters.slice(-80).join('')}` : text;
};

const switcher = (talk, i, isBusy) => {
  const all = versions(talk, i);
  if (all.length < 2) return [];
  const here = all.indexOf(i);
  return [make('span', { class: 'versions' },
    button('version', '‹', { 'data-to': all[here - 1], disabled: isBusy || here === 0, 'aria-label': t('version.before') }),
    make('span', { 'aria-label': t('version', here + 1, all.length), role: 'img' }, `${here + 1}/${all.length}`),
    button('version', '›', { 'data-to': all[here + 1], disabled: isBusy || here === all.length - 1, 'aria-label': t('version.next') }))];
};

const drawQuestion = (talk, i, isBusy) => make('div', { class: 'actions' },
  button('edit', t('edit'), { disabled: isBusy }), button('copy', t('copy')), ...switcher(talk, i, isBusy));

const drawAnswer = (talk, i, { busy, models, last }) => {
  const turn = talk.turns[i];
  if (busy && i === last) return make('p', { class: 'note writing' }, t('writing'));
  const model = models.find(({ id }) => id === turn.model);
  const before = line(talk).map((shown) => talk.turns[shown]);
  const next = behindQuestions(before, turn.leftOut + 1);
  const hasOlder = next >= 0 && next < before.indexOf(turn);
  return make('div', {}, ending(turn, model, hasOlder),
    make('div', { class: 'actions' },
      ...(turn.plain && i === last ? [button('more', t('more'), { disabled: busy })] : []),
      ...(turn.trouble ? [] : [button('again', t(turn.plain ? 'again.text' : 'again'), { disabled: busy })]),
      ...(turn.text ? [button('copy', t('copy'))] : []),
      ...switcher(talk, i, busy), figures(turn)));
};

/*
 * Draws all turns anew; only the text of the last one grows without that. Returns a function that shows how far the last
 * answer is. `view`: busy, models, editing (the turn that is being changed, and its text so far).
 */
export const drawThread = (place, talk, view) => {
  const shown = line(talk);
  const last = shown.at(-1);
  const newest = shown.map((i) => talk.turns[i]).findLast((turn) => turn.role === 'assistant');
  const leftOut = newest?.leftOut ? behindQuestions(shown.map((i) => talk.turns[i]), newest.leftOut) : 0;
  let grow = () => {};
  let growReasoning = () => {};
  const drawn = shown.flatMap((i, at) => {
    const turn = talk.turns[i];
    const isQuestion = turn.role === 'user';
    const body = make('div', { class: 'text' });
    if (isQuestion || turn.plain) {
      body.classList.add('as-is');
      const start = turn.plain ? [make('span', { class: 'start' }, endOf(talk.turns[turn.before].text))] : [];
      grow = (text) => body.replaceChildren(...start, text);
    } else {
      grow = growing(body);
    }
    grow(turn.text);
    const reasoning = make('details', { class: 'reasoning', open: !turn.text }, make('summary', {}, t('reasoning')), make('div', { class: 'as-is' }));
    growReasoning = () => {
      reasoning.hidden = !turn.reasoning;
      reasoning.lastChild.textContent = turn.reasoning ?? '';
    };
    growReasoning();
    const inside = i === view.editing?.turn ? [drawEditor(view.editing.text)] : [body, isQuestion ? drawQuestion(talk, i, view.busy) : drawAnswer(talk, i, { ...view, last })];
    const article = make('article', { class: `turn ${turn.role}${at < leftOut ? ' left-out' : ''}`, 'data-turn': i },
      make('h2', { class: 'quiet' }, t(isQuestion ? 'you' : 'answer')), ...(isQuestion ? [] : [reasoning]), ...inside);
    return leftOut && at === leftOut ? [drawBorder(newest, view.models), article] : [article];
  });
  place.replaceChildren(...drawn);
  return () => {
    growReasoning();
    grow(talk.turns[last].text);
  };
};

const drawBorder = (newest, models) => {
  const most = models.find(({ id }) => id === newest.model)?.max_model_len;
  return make('p', { class: 'note border' }, most ? t('left_out', most) : t('left_out.unknown'));
};

const drawEditor = (text) => {
  const field = make('textarea', { 'aria-label': t('edit.label'), rows: Math.min(12, text.split('\n').length + 1) });
  field.value = text;
  return make('form', { class: 'editor' }, field,
    make('div', { class: 'actions' }, make('button', { type: 'submit', class: 'main-button' }, t('edit.send')), button('cancel', t('cancel'))));
};

/* Puts the page together: what is shown, and what keys and buttons do. */
import { abandon, blank, isBusy, opened, stop, write } from './answers.js';
import { byId, make } from './dom.js';
import { drawFrame, drawList, nameOf } from './frame.js';
import { copy, download, tell, tellAnswer, tellNew } from './hands.js';
import { askKey } from './key.js';
import { allModels, chosen, loadModels, modelTrouble, onChosen } from './models.js';
import * as panels from './panels.js';
import { put, session } from './places.js';
import { setKeyQuestion } from './server.js';
import { drawSettings } from './settings.js';
import * as store from './store.js';
import { drawThread, explain } from './thread.js';
import { add, begin, choose, exported, line, title } from './turns.js';
import { speak, t, tongue, translate } from './words.js';

const OPEN = 'steel-open';
const DRAFT = 'steel-draft';
const input = byId('input');
const thread = byId('thread');
const isTouched = matchMedia('(hover:none) and (pointer:coarse)');

let editing = null;
let grow = () => {};
let talk = store.list().some(({ id }) => id === session.getItem(OPEN)) ? store.read(session.getItem(OPEN)) : begin();


const toEnd = () => thread.scrollTo(0, thread.scrollHeight);
const isAtEnd = () => thread.scrollHeight - thread.scrollTop - thread.clientHeight < 80;

/* Draws everything anew. Whoever had a button of a turn in focus has the same one afterwards, or the message field. */
const draw = () => {
  const held = thread.contains(document.activeElement) && document.activeElement !== thread ? document.activeElement : null;
  const place = held && [held.closest('[data-turn]')?.dataset.turn, held.dataset.do ? `[data-do=${held.dataset.do}]` : 'textarea'];
  grow = drawThread(thread, talk, { busy: isBusy(talk), models: allModels(), editing });
  if (!talk.turns.length) thread.append(make('p', { class: 'empty' }, t(chosen()?.chat === false ? 'thread.empty.text' : 'thread.empty')));
  drawFrame(talk);
  if (place) (thread.querySelector(`[data-turn="${place[0]}"] ${place[1]}:not(:disabled)`) || input).focus();
};

const drawPanel = () => drawSettings(talk, chosen(), () => {
  if (talk.turns.length || talk.system) store.keep(talk);
  drawFrame(talk);
});

/* ---- asking ---- */

let frame = 0;
let drawnLeftOut = 0;
const told = (one, isOver) => {
  if (one !== talk) {
    if (isOver) drawList(talk);
    return;
  }
  const answer = one.turns[one.last];
  tellAnswer(answer.text, isOver);
  if (isOver && answer.trouble) tell(explain(answer.trouble));
  if (isOver || answer.leftOut !== drawnLeftOut) {
    drawnLeftOut = answer.leftOut;
    const follow = isAtEnd();
    draw();
    if (follow) toEnd();
    return;
  }
  frame ||= requestAnimationFrame(() => {
    frame = 0;
    const follow = isAtEnd();
    if (one === talk && isBusy(one)) grow();
    if (follow) toEnd();
  });
};

/* Has the last turn written: a new answer, or one to go on with. */
const run = () => {
  editing = null;
  put(session, OPEN, talk.id);
  tellNew(t('writing'), talk.turns[talk.last].text.length);
  const writing = write(talk, chosen(), told);
  draw();
  toEnd();
  return writing;
};

const answer = (question, leftOut) => {
  const before = line(talk).map((i) => talk.turns[i]).findLast(({ role }) => role === 'assistant');
  const known = before?.model === chosen().id ? before.leftOut : 0;
  add(talk, blank(chosen(), leftOut ?? known), question);
  run();
};

const ask = async (text, before) => {
  if (!chosen()) await connect();
  if (!text.trim() || !chosen() || isBusy(talk)) return false;
  answer(add(talk, { role: 'user', text }, before));
  return true;
};

const fit = () => {
  input.style.height = 'auto';
  input.style.height = `${input.scrollHeight + 2}px`;
};

const send = async () => {
  if (!(await ask(input.value, talk.last))) return;
  input.value = '';
  session.removeItem(DRAFT);
  fit();
  input.focus();
};

const show = (next) => {
  talk = next;
  editing = null;
  put(session, OPEN, talk.id);
  panels.close('list');
  draw();
  drawPanel();
  toEnd();
  if (!isTouched.matches) input.focus();
};

const connect = async () => {
  await loadModels();
  draw();
  drawPanel();
};

/* ---- buttons of turns ---- */

const act = {
  edit: (i) => {
    editing = { turn: i, text: talk.turns[i].text };
    draw();
    const field = thread.querySelector('.editor textarea');
    field.focus();
    field.setSelectionRange(field.value.length, field.value.length);
  },
  cancel: () => {
    const { turn } = editing;
    editing = null;
    draw();
    thread.querySelector(`[data-turn="${turn}"] [data-do=edit]`).focus();
  },
  copy: (i, pressed) => {
    const turn = talk.turns[i];
    return copy((turn.plain ? talk.turns[turn.before].text : '') + turn.text, pressed, pressed.closest('.turn').querySelector('.text'));
  },
  'copy-code': (i, pressed) => {
    const code = pressed.closest('.code').querySelector('code');
    return copy(code.textContent, pressed, code);
  },
  version: (i, pressed) => {
    choose(talk, Number(pressed.dataset.to));
    store.keep(talk);
    draw();
  },
  again: (i) => {
    const question = talk.turns[i].before;
    talk.last = question;
    answer(question);
  },
  fewer: (i) => answer(talk.turns[i].before, talk.turns[i].leftOut + 1),
  more: () => run(),
  retry: (i) => {
    const turn = talk.turns[i];
    if (turn.text) {
      act.again(i);
      return;
    }
    Object.assign(turn, blank(chosen(), turn.leftOut));
    talk.last = i;
    run();
  },
};

thread.addEventListener('click', async ({ target }) => {
  const pressed = target.closest('button[data-do]');
  if (!pressed) return;
  const what = pressed.dataset.do;
  const turn = Number(pressed.closest('[data-turn]').dataset.turn);
  if (['again', 'fewer', 'more', 'retry'].includes(what)) {
    /* After trouble the server may have other models than before. */
    if (what === 'retry' || !chosen()) await connect();
    if (!chosen() || isBusy(talk)) return;
  }
  await act[what](turn, pressed);
});

thread.addEventListener('input', ({ target }) => {
  editing.text = target.value;
});
thread.addEventListener('submit', (event) => {
  event.preventDefault();
  ask(editing.text, talk.turns[editing.turn].before);
});

/* ---- the frame ---- */

/* An input method ends a word with Enter: that one sends nothing. Some browsers tell it by the old code 229 alone. */
const sends = (event) => event.key === 'Enter' && !event.isComposing && event.keyCode !== 229 &&
  (event.ctrlKey || event.metaKey || (!event.shiftKey && !event.altKey && !isTouched.matches));

document.addEventListener('keydown', (event) => {
  const { target } = event;
  if (target.matches('#input,.editor textarea') && sends(event)) {
    event.preventDefault();
    if (target === input) send();
    else target.form.requestSubmit();
  } else if (event.key === 'Escape' && !event.isComposing && !byId('key').open) {
    if (editing !== null) act.cancel();
    else if (panels.isOpen('list')) panels.close('list');
    else if (byId('settings').contains(target)) panels.close('settings');
    else stop(talk);
  }
});

input.addEventListener('input', () => {
  fit();
  put(session, DRAFT, input.value);
});
byId('composer').addEventListener('submit', (event) => {
  event.preventDefault();
  if (isBusy(talk)) stop(talk);
  else send();
});
/* The second press of a double click would stop what the first one began. */
byId('send').addEventListener('click', (event) => event.detail > 1 && event.preventDefault());
byId('notices').addEventListener('click', ({ target }) => target.dataset.do === 'models' && connect());
byId('new').addEventListener('click', () => show(begin(talk)));
byId('conversations').addEventListener('click', ({ target }) => target.dataset.open && show(target.dataset.open === talk.id ? talk : opened(target.dataset.open)));
onChosen(() => {
  draw();
  drawPanel();
});
byId('tongue').addEventListener('click', () => {
  speak(tongue === 'zh' ? 'en' : 'zh');
  translate();
  draw();
  drawPanel();
});
byId('rename').addEventListener('click', () => {
  const name = prompt(t('rename.label'), title(talk));
  if (name === null) return;
  talk.name = name.trim();
  store.keep(talk);
  drawFrame(talk);
});
byId('delete').addEventListener('click', () => {
  if (!confirm(t('delete.sure', nameOf(talk)))) return;
  abandon(talk);
  store.remove(talk.id);
  show(begin(talk));
});
byId('export').addEventListener('click', () => download(`${nameOf(talk)}.jsonl`, exported(talk)));
byId('export-all').addEventListener('click', () => download('conversations.jsonl', store.list().flatMap(({ id }) => exported(store.read(id)))));
/* Models come and go while nobody looks; whoever has given no key is not asked again for that. */
document.addEventListener('visibilitychange', () => {
  if (!document.hidden && modelTrouble()?.kind !== 'key') connect();
});
setKeyQuestion(askKey);
store.watch((id) => {
  if (id === talk.id && !isBusy(talk) && editing === null && store.list().some((one) => one.id === id)) {
    talk = store.read(id);
    draw();
  } else {
    drawList(talk);
  }
});
translate();
input.value = session.getItem(DRAFT) || '';
draw();
await connect();
show(talk);
fit();

/* The answers that are being written, one for each conversation; they go on while another conversation is shown. */
import { askChat, askText } from './ask.js';
import { Trouble } from './server.js';
import { keep, read } from './store.js';
import { line } from './turns.js';

const KEEP_EVERY_MS = 2000;
const running = new Map();

export const isBusy = (talk) => running.has(talk.id);

export const stop = (talk) => running.get(talk.id)?.stopper.abort();

/* For a conversation that is deleted: what comes of its answer is kept nowhere. */
export const abandon = (talk) => {
  stop(talk);
  running.delete(talk.id);
};

/* The conversation itself while something is written into it, else what is kept of it. */
export const opened = (id) => running.get(id)?.talk || read(id);

export const blank = (model, leftOut = 0) => ({ role: 'assistant', text: '', model: model.id, plain: model.chat === false, leftOut });

/*
 * Writes the conversation's last turn, or goes on with it. `told(talk, isOver)` is called for each change; what was
 * written is kept now and then, so that a page that is closed loses little.
 */
export const write = async (talk, model, told) => {
  const stopper = new AbortController();
  const turns = line(talk).map((i) => talk.turns[i]);
  const answer = turns.pop();
  const { signal } = stopper;
  running.set(talk.id, { stopper, talk });
  /* What a page finds that was closed meanwhile. */
  answer.end = 'stopped';
  delete answer.trouble;
  delete answer.full;
  delete answer.reasoning;
  let keptAt = 0;
  const heard = () => {
    if (Date.now() - keptAt > KEEP_EVERY_MS) {
      keptAt = Date.now();
      keep(talk);
    }
    told(talk, false);
  };
  talk.changed = Date.now();
  heard();
  try {
    const asked = { model, sampling: talk.sampling, answer, signal, told: heard };
    if (answer.plain) {
      await askText({ ...asked, start: turns.at(-1).text });
    } else {
      const messages = turns.filter(({ text }) => text).map(({ role, text, reasoning }) => ({ role, content: text, reasoning_content: reasoning }));
      await askChat({ ...asked, system: talk.system, messages });
    }
  } catch (failure) {
    if (!signal.aborted) {
      const { kind, message, wait } = failure instanceof Trouble ? failure : new Trouble('failed', String(failure));
      answer.trouble = { kind, message, wait };
    }
  }
  if (!running.delete(talk.id)) return;
  keep(talk);
  told(talk, true);
};

/*
 * Keeps conversations in the browser, each under a key of its own, so that two tabs do not overwrite one another's.
 * Nothing is thrown away for want of room: what finds none stays in memory, and `unkept` says so.
 */
import { lasting, local, put } from './places.js';
import { sound, title } from './turns.js';

const PREFIX = 'steel-talk-';
/* Browsers give about five million characters to a site. */
const MOST = 4_500_000;

const listed = new Map();
const unkept = new Map();

const enter = (id, text) => {
  try {
    const talk = JSON.parse(text);
    if (sound(talk) && talk.id === id) listed.set(id, { id, title: title(talk), changed: talk.changed, size: text.length });
  } catch {
    /* Not one of ours, or damaged: it is neither shown nor deleted. */
  }
};

for (let i = 0; i < local.length; i++) {
  const key = local.key(i);
  if (key.startsWith(PREFIX)) enter(key.slice(PREFIX.length), local.getItem(key));
}

export const list = () => [...listed.values()].sort((a, b) => b.changed - a.changed);

export const read = (id) => unkept.get(id) || JSON.parse(local.getItem(PREFIX + id));

export const has = (id) => listed.has(id);

export const isKept = (id) => !unkept.has(id);

export const keep = (talk) => {
  const text = JSON.stringify(talk);
  const others = [...listed.values()].reduce((sum, { id, size }) => (id === talk.id ? sum : sum + size), 0);
  const kept = lasting && others + text.length <= MOST && put(local, PREFIX + talk.id, text);
  if (kept) unkept.delete(talk.id);
  else unkept.set(talk.id, talk);
  listed.set(talk.id, { id: talk.id, title: title(talk), changed: talk.changed, size: kept ? text.length : 0 });
};

export const remove = (id) => {
  local.removeItem(PREFIX + id);
  listed.delete(id);
  unkept.delete(id);
  for (const talk of [...unkept.values()]) keep(talk);
};

/* Another tab changed something: `told` hears which conversation. */
export const watch = (told) => {
  addEventListener('storage', ({ key, newValue }) => {
    if (!key?.startsWith(PREFIX)) return;
    const id = key.slice(PREFIX.length);
    if (newValue === null) listed.delete(id);
    else enter(id, newValue);
    told(id);
  });
};

/* A page that would forget something asks before it closes. */
addEventListener('beforeunload', (event) => {
  if (unkept.size) event.preventDefault();
});

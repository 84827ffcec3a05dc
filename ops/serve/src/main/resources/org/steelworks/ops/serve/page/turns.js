/*
 * A conversation's turns are a tree: a question that was changed and an answer that was asked for again stand beside the
 * old ones, so nothing is lost. `before` is the number of the turn that one answers to, `last` the end of the line shown.
 */
export const begin = (from = {}) => ({
  id: Date.now().toString(36) + Math.random().toString(36).slice(2, 8),
  name: '',
  changed: Date.now(),
  system: from.system || '',
  sampling: { ...from.sampling },
  turns: [],
  last: -1,
});

/* The numbers of the turns that are shown, oldest first. */
export const line = (talk) => {
  const numbers = [];
  for (let i = talk.last; i >= 0; i = talk.turns[i].before) numbers.push(i);
  return numbers.reverse();
};

export const add = (talk, turn, before = talk.last) => {
  talk.last = talk.turns.push({ ...turn, before }) - 1;
  return talk.last;
};

/* The turns that stand at the same place, the given one among them. */
export const versions = (talk, number) => {
  const before = talk.turns[number].before;
  return talk.turns.flatMap((turn, i) => (turn.before === before ? [i] : []));
};

/* Shows the line through a turn, down to what was said last behind it. */
export const choose = (talk, number) => {
  for (let next = number; next >= 0; next = talk.turns.findLastIndex((turn) => turn.before === talk.last)) talk.last = next;
};

/* Where the oldest turns end when so many questions are left out, each with its answer. */
export const behindQuestions = (turns, leftOut) => {
  let passed = 0;
  return turns.findIndex(({ role }) => role === 'user' && passed++ === leftOut);
};

export const title = (talk) => {
  const first = talk.turns[line(talk)[0]]?.text.trim().split('\n', 1)[0] || '';
  return talk.name || [...first].slice(0, 60).join('');
};

/* What was kept by a browser may be damaged or of another program. */
export const sound = (talk) =>
  Boolean(talk) && typeof talk.id === 'string' && typeof talk.name === 'string' && typeof talk.system === 'string' &&
  typeof talk.sampling === 'object' && talk.sampling !== null && Array.isArray(talk.turns) &&
  Number.isInteger(talk.last) && talk.last >= -1 && talk.last < talk.turns.length &&
  talk.turns.every((turn, i) => typeof turn?.text === 'string' && ['user', 'assistant'].includes(turn.role) &&
    Number.isInteger(turn.before) && turn.before >= -1 && turn.before < i);

/*
 * The line shown as JSON lines for fine-tuning: one with messages, or for texts that a model only continued, one for each
 * text. Questions without an answer are left out.
 */
export const exported = (talk) => {
  const said = line(talk).map((i) => talk.turns[i]);
  const pairs = said.flatMap((turn, i) => (turn.role === 'assistant' && turn.text ? [[said[i - 1], turn]] : []));
  if (!pairs.length) return [];
  if (pairs.every(([, answer]) => answer.plain)) {
    return pairs.map(([start, rest]) => JSON.stringify({ text: start.text + rest.text }));
  }
  const messages = pairs.flat().map(({ role, text, reasoning }) => ({ role, content: text, reasoning_content: reasoning }));
  if (talk.system) messages.unshift({ role: 'system', content: talk.system });
  return [JSON.stringify({ messages })];
};

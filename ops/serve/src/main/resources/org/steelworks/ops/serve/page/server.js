/* What the page asks of the server. A failure is thrown as Trouble: its kind has a word in words.js. */
import { session } from './places.js';

const KEY = 'steel-key';

export class Trouble extends Error {
  constructor(kind, message = '', wait = 0) {
    super(message);
    this.kind = kind;
    this.wait = wait;
  }
}

let askForKey;
let asking = null;

/* `ask(refused)` answers with a key, or with null if the person gave none. */
export const setKeyQuestion = (ask) => {
  askForKey = ask;
};

const fetched = async (path, options, key) => {
  const headers = { ...options.headers, ...(key && { Authorization: `Bearer ${key}` }) };
  try {
    return await fetch(path, { ...options, headers, cache: 'no-store' });
  } catch (failure) {
    if (options.signal?.aborted) throw failure;
    throw new Trouble('lost');
  }
};

const troubleOf = async (answer) => {
  const { error } = await answer.json().catch(() => ({}));
  const wait = Number(answer.headers.get('Retry-After')) || 0;
  const kind =
    error?.code === 'context_length_exceeded' ? 'length'
    : answer.status === 429 ? 'busy'
    : answer.status === 503 ? 'loading'
    : answer.status < 500 ? 'refused'
    : 'failed';
  return new Trouble(kind, error?.message || `HTTP ${answer.status}`, wait);
};

const send = async (path, options = {}) => {
  for (;;) {
    const key = session.getItem(KEY);
    const answer = await fetched(path, options, key);
    if (answer.ok) return answer;
    if (answer.status !== 401) throw await troubleOf(answer);
    /* Several requests may be refused together: one question is enough. */
    if (session.getItem(KEY) === key) {
      asking ??= askForKey(Boolean(key)).finally(() => {
        asking = null;
      });
      const given = await asking;
      if (!given) throw new Trouble('key');
      session.setItem(KEY, given);
    }
  }
};

export const models = async () => {
  const { data } = await (await send('v1/models')).json();
  return data;
};

/* The data of server-sent events, as they come. */
async function* events(body) {
  const reader = body.getReader();
  const decoder = new TextDecoder();
  let rest = '';
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      const lines = (rest + decoder.decode(value, { stream: true })).split('\n');
      rest = lines.pop();
      for (const line of lines) if (line.startsWith('data:')) yield line.slice(5).trim();
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}

/* Posts a request and gives the pieces of its answer until the server says that it is done. */
export async function* stream(path, request, signal) {
  const answer = await send(path, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify({ ...request, stream: true, stream_options: { include_usage: true } }),
    signal,
  });
  try {
    for await (const data of events(answer.body)) {
      if (data === '[DONE]') return;
      const piece = JSON.parse(data);
      if (piece.error) throw new Trouble('failed', piece.error.message);
      yield piece;
    }
  } catch (failure) {
    if (failure instanceof Trouble || signal.aborted) throw failure;
  }
  throw new Trouble('cut');
}

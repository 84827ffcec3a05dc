/* Asks a model for an answer. A conversation that outgrows the model is sent without its oldest turns. */
import { stream } from './server.js';
import { behindQuestions } from './turns.js';

/*
 * `answer` is filled in while it is written, and `told` called after each change. It says in the end how it ended, how
 * many of the oldest questions were left out of what was sent, and how many tokens it has.
 */
export const askChat = async ({ model, system, messages, sampling, answer, signal, told }) => {
  for (;;) {
    const sent = [...(system ? [{ role: 'system', content: system }] : []), ...messages.slice(behindQuestions(messages, answer.leftOut))];
    try {
      await write('v1/chat/completions', { model: model.id, messages: sent, ...sampling }, model, answer, signal, told);
      return;
    } catch (trouble) {
      if (trouble.kind !== 'length' || behindQuestions(messages, answer.leftOut + 1) < 0) throw trouble;
      answer.leftOut++;
      told();
    }
  }
};

/* A text is continued from all that is there of it, so that asking again goes on where it ended. */
export const askText = ({ model, start, sampling, answer, signal, told }) =>
  write('v1/completions', { model: model.id, prompt: start + answer.text, ...sampling }, model, answer, signal, told);

const write = async (path, request, model, answer, signal, told) => {
  let firstAt = 0;
  for await (const piece of stream(path, request, signal)) {
    const choice = piece.choices[0];
    const text = choice?.delta?.content ?? choice?.text;
    const reasoning = choice?.delta?.reasoning_content;
    if (text || reasoning) firstAt ||= performance.now();
    if (text) answer.text += text;
    if (reasoning) answer.reasoning = (answer.reasoning ?? '') + reasoning;
    if (choice?.finish_reason) {
      answer.end = choice.finish_reason;
      answer.seconds = firstAt ? (performance.now() - firstAt) / 1000 : 0;
    }
    if (piece.usage) {
      answer.tokens = piece.usage.completion_tokens;
      answer.full = answer.end === 'length' && piece.usage.total_tokens >= model.max_model_len;
    }
    told();
  }
};

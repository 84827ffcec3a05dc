package org.steelworks.eval.run;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.TextGenerator;
import org.steelworks.eval.task.ChoicePrompt;
import org.steelworks.eval.task.LeastCut;
import org.steelworks.eval.task.LetterTask;
import org.steelworks.eval.task.Style;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Questions of one subject as the model reads them. Where one is too long, whole examples are left out first, then the beginning
 * of the question, and last the ends of its longest options.
 */
final class LetterPrompts {
    /**
     * A question.
     *
     * @param text as the model reads it
     * @param choices tokens of each letter behind it
     * @param fitted what was left out before it, because the model reads no more
     * @param cut what the question lacks for that reason
     */
    record Asked(String text, int[] ids, List<int[]> choices, ChoicePrompt.Fitted fitted, Cut cut) {}

    /** Characters that are missing: at the question's beginning, and at the end of the longest option. */
    record Cut(int question, int option) {
        static final Cut NONE = new Cut(0, 0);
    }

    private final LanguageModel model;
    private final Tokenizer words;
    private final TextGenerator chat;
    private final LetterTask task;
    private final PromptMappers mappers;
    private final List<String> answers;
    private final int longest;
    private final ChoicePrompt prompt;
    private List<int[]> letters = List.of();

    /** @param subject its name in the exam's language */
    LetterPrompts(
            LanguageModel model, LetterTask task, String subject, List<ChoiceItem> examples, PromptMappers mappers)
            throws IOException {
        this.model = model;
        this.words = model.tokenizer();
        this.chat = new TextGenerator(model);
        this.task = task;
        this.mappers = mappers;
        this.answers = ChoiceItem.LETTERS.stream().map(task::answer).toList();
        // of an answer of several tokens the model reads all but the last
        this.longest = model.spec().maxPositions() - words.encode(answers.get(0)).length + 1;
        int frame = task.inChat() ? ids("").length : words.promptStart().length;
        this.prompt = new ChoicePrompt(
                task, subject, examples, longest - frame, text -> words.encode(mappers.map(text)).length);
    }

    /** A question, shortened where it must be. */
    Asked of(ChoiceItem item) throws IOException {
        Asked whole = asked(prompt.of(item), Cut.NONE);
        if (whole.ids.length <= longest) {
            return whole;
        }
        int question = LeastCut.of(item.questionLength(), least -> fits(item.without(least)));
        ChoiceItem rest = item.without(question);
        int longestOption = item.longestOption();
        int option =
                fits(rest) ? 0 : LeastCut.of(longestOption, least -> fits(rest.withOptionsOf(longestOption - least)));
        return asked(prompt.alone(rest.withOptionsOf(longestOption - option)), new Cut(question, option));
    }

    /** @throws IOException where the model cannot even read a question without words; the message names file and row */
    void check(ChoiceItem item) throws IOException {
        ChoiceItem empty = item.without(item.questionLength()).withOptionsOf(0);
        if (!fits(empty)) {
            throw new IOException(item.source() + ": without question and options the prompt has "
                    + ids(task.question(empty)).length + " tokens, but the model " + model.name() + " accepts at most "
                    + longest + " because of its " + model.spec().maxPositionsKey()
                    + "; use a model with a longer context");
        }
    }

    private boolean fits(ChoiceItem item) throws IOException {
        return ids(task.question(item)).length <= longest;
    }

    private int[] ids(String text) throws IOException {
        String read = mappers.map(text);
        return task.inChat() ? chat.prompt(WrittenAnswer.conversation(model, read)) : words.encodePrompt(read);
    }

    private Asked asked(ChoicePrompt.Fitted fitted, Cut cut) throws IOException {
        String read = mappers.map(fitted.text());
        if (task.style() == Style.LM_EVAL) {
            ContextTokens tokens = ContextTokens.of(read, answers, words);
            return new Asked(read, tokens.context(), tokens.continuations(), fitted, cut);
        }
        if (letters.isEmpty()) {
            // all prompts end alike
            letters = Arrays.stream(
                            task.inChat()
                                    ? LetterTokens.inChat(ids(fitted.text()), words)
                                    : LetterTokens.behind(read, words))
                    .mapToObj(letter -> new int[] {letter})
                    .toList();
        }
        return new Asked(read, ids(fitted.text()), letters, fitted, cut);
    }
}

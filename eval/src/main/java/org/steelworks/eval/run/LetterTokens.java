package org.steelworks.eval.run;

import java.io.IOException;
import java.util.Arrays;
import org.steelworks.eval.inference.Detokenizer;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Finds the token ids of the answer letters. Many tokenizers have two tokens per letter, and use the one with a leading
 * space at the start of a text. This class picks the token that continues the prompt.
 */
final class LetterTokens {
    private final Tokenizer tokenizer;
    private final String prompt;
    private final int[] ids;

    private LetterTokens(Tokenizer tokenizer, String prompt) {
        this.tokenizer = tokenizer;
        this.prompt = prompt;
        this.ids = tokenizer.encode(prompt);
    }

    /**
     * Returns the letter tokens in the order of {@link ChoiceItem#LETTERS}.
     *
     * @param prompt any of the task's prompts, which all have the same ending
     * @throws IOException if a letter is not a single token after the prompt
     */
    static int[] afterPrompt(String prompt, Tokenizer tokenizer) throws IOException {
        LetterTokens tokens = new LetterTokens(tokenizer, prompt);
        int[] letters = new int[ChoiceItem.LETTERS.size()];
        for (int i = 0; i < letters.length; i++) {
            letters[i] = tokens.tokenIdOf(ChoiceItem.LETTERS.get(i));
        }
        return letters;
    }

    /**
     * Returns the letter tokens for a chat prompt. An answer starts on a new line. In the plain format it starts with a
     * space, which most tokenizers merge with the letter.
     */
    static int[] inChat(int[] prompt, Tokenizer tokenizer) throws IOException {
        if (Detokenizer.spacePrecedesAnswer(tokenizer, prompt)) {
            return ChoiceItem.LETTERS.stream()
                    .map(letter -> tokenizer.encode(": " + letter))
                    .mapToInt(ids -> ids[ids.length - 1])
                    .toArray();
        }
        return afterPrompt("\n", tokenizer);
    }

    private int tokenIdOf(String letter) throws IOException {
        int[] combined = tokenizer.encode(prompt + letter);
        if (combined.length == ids.length + 1 && Arrays.mismatch(combined, ids) == ids.length) {
            return combined[ids.length];
        }
        // the tokenizer merges the letter with the prompt's last token, but that token is already fixed when the model
        // answers
        String expected = tokenizer.decode(ids, false) + letter;
        for (String prefix : new String[] {"", "\n"}) {
            int[] candidate = tokenizer.encode(prefix + letter);
            int[] extended = Arrays.copyOf(ids, ids.length + 1);
            extended[ids.length] = candidate[candidate.length - 1];
            if (tokenizer.decode(extended, false).equals(expected)) {
                return extended[ids.length];
            }
        }
        throw new IOException(tokenizer + " has no token for the letter " + letter + " after '"
                + prompt.substring(prompt.lastIndexOf('\n') + 1)
                + "'; multiple choice needs one token per letter: use another tokenizer, or another task");
    }
}

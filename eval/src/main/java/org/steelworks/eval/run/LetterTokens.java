package org.steelworks.eval.run;

import java.io.IOException;
import java.util.Arrays;
import org.steelworks.eval.inference.TokenText;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Finds the token ids of the answer letters. Many tokenizers have two tokens per letter, and use the one with a leading
 * space at the start of a text. This class picks the token that continues the prompt.
 */
final class LetterTokens {
    private final Tokenizer words;
    private final String prompt;
    private final int[] ids;

    private LetterTokens(Tokenizer words, String prompt) {
        this.words = words;
        this.prompt = prompt;
        this.ids = words.encode(prompt);
    }

    /**
     * Returns the letter tokens in the order of {@link ChoiceItem#LETTERS}.
     *
     * @param prompt any of the task's prompts, which all have the same ending
     * @throws IOException if a letter is not a single token after the prompt
     */
    static int[] behind(String prompt, Tokenizer words) throws IOException {
        LetterTokens tokens = new LetterTokens(words, prompt);
        int[] letters = new int[ChoiceItem.LETTERS.size()];
        for (int i = 0; i < letters.length; i++) {
            letters[i] = tokens.of(ChoiceItem.LETTERS.get(i));
        }
        return letters;
    }

    /**
     * Returns the letter tokens for a chat prompt. An answer starts on a new line. In the plain format it starts with a
     * space, which most tokenizers merge with the letter.
     */
    static int[] inChat(int[] prompt, Tokenizer words) throws IOException {
        if (TokenText.spacePrecedesAnswer(words, prompt)) {
            return ChoiceItem.LETTERS.stream()
                    .map(letter -> words.encode(": " + letter))
                    .mapToInt(ids -> ids[ids.length - 1])
                    .toArray();
        }
        return behind("\n", words);
    }

    private int of(String letter) throws IOException {
        int[] together = words.encode(prompt + letter);
        if (together.length == ids.length + 1 && Arrays.mismatch(together, ids) == ids.length) {
            return together[ids.length];
        }
        // the tokenizer merges the letter with the prompt's last token, but that token is already fixed when the model
        // answers
        String answered = words.decode(ids, false) + letter;
        for (String before : new String[] {"", "\n"}) {
            int[] other = words.encode(before + letter);
            int[] all = Arrays.copyOf(ids, ids.length + 1);
            all[ids.length] = other[other.length - 1];
            if (words.decode(all, false).equals(answered)) {
                return all[ids.length];
            }
        }
        throw new IOException(words + " has no token for the letter " + letter + " after '"
                + prompt.substring(prompt.lastIndexOf('\n') + 1)
                + "'; multiple choice needs one token per letter: use another tokenizer, or another task");
    }
}

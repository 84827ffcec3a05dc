package org.steelworks.eval.run;

import java.io.IOException;
import java.util.Arrays;
import org.steelworks.eval.inference.TokenText;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.tokens.Tokenizer;

/**
 * The tokens that a model writes for the letters of the options. Many tokenizers have two for a letter, one of them with a space
 * in front, which a text begins with; what counts is the one that goes on where the prompt ends.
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
     * Finds them, in the order of {@link ChoiceItem#LETTERS}.
     *
     * @param prompt one of those that they answer; all end alike
     * @throws IOException where a letter is not one token there
     */
    static int[] behind(String prompt, Tokenizer words) throws IOException {
        LetterTokens tokens = new LetterTokens(words, prompt);
        int[] letters = new int[ChoiceItem.LETTERS.size()];
        for (int i = 0; i < letters.length; i++) {
            letters[i] = tokens.of(ChoiceItem.LETTERS.get(i));
        }
        return letters;
    }

    /** An answer in a chat begins on a line of its own, or in the plain format with a space, which most tokenizers join to the letter. */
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
        // the letter melts into the prompt's last token, which is written already when a model answers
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

package org.steelworks.eval.inference;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.text.tokens.Tokenizer;

/**
 * Turns tokens into text as they come; the pieces together are the text of all tokens. What a token adds depends on those
 * before it (the first word of a text has no space in front), so the tokens of the last piece are decoded again with those
 * behind them. Holds back tokens that end inside a character.
 */
public final class TokenText {
    private static final char INCOMPLETE = '\uFFFD';

    /** How a prompt of the plain format ends. The model generates the space after it. */
    private static final String PLAIN_OPENING = "Assistant:";

    private final Tokenizer tokenizer;
    private final boolean skipSpecial;
    /** Tokens of the last piece, then those held back. */
    private final List<Integer> tokens = new ArrayList<>();

    private boolean dropsSpace;
    private int given;
    /** Of the tokens of the last piece, without those before them. */
    private String givenText = "";

    /** @param skipSpecial leaves special tokens out */
    public TokenText(Tokenizer tokenizer, boolean skipSpecial) {
        this.tokenizer = tokenizer;
        this.skipSpecial = skipSpecial;
    }

    /** For tokens that continue a text: the first keeps its space, which SentencePiece drops at the beginning of a text. */
    public static TokenText continuing(Tokenizer tokenizer) {
        TokenText text = new TokenText(tokenizer, true);
        for (int id : tokenizer.encode("a")) {
            text.add(id);
        }
        text.end();
        return text;
    }

    /** For the answer to a chat prompt. The space that the plain format has before an answer is not part of its text. */
    public static TokenText answering(Tokenizer tokenizer, int[] prompt) {
        if (!spacePrecedesAnswer(tokenizer, prompt)) {
            return new TokenText(tokenizer, true);
        }
        TokenText text = continuing(tokenizer);
        text.dropsSpace = true;
        return text;
    }

    /** Whether a chat prompt leaves the space before the answer to the model. */
    public static boolean spacePrecedesAnswer(Tokenizer tokenizer, int[] prompt) {
        int[] last = Arrays.copyOfRange(prompt, Math.max(0, prompt.length - PLAIN_OPENING.length()), prompt.length);
        return tokenizer.decode(last, false).endsWith(PLAIN_OPENING);
    }

    /** What the text grows by with a token; empty while a character is not complete. */
    public String add(int id) {
        tokens.add(id);
        String text = text();
        return text.length() > givenText.length() && text.charAt(text.length() - 1) != INCOMPLETE ? release(text) : "";
    }

    /** What was held back. */
    public String end() {
        String text = text();
        return text.length() > givenText.length() ? release(text) : "";
    }

    private String text() {
        return tokenizer.decode(tokens.stream().mapToInt(Integer::intValue).toArray(), skipSpecial);
    }

    private String release(String text) {
        String piece = text.substring(givenText.length());
        tokens.subList(0, given).clear();
        given = tokens.size();
        givenText = text();
        boolean drops = dropsSpace && piece.startsWith(" ");
        dropsSpace = false;
        return drops ? piece.substring(1) : piece;
    }
}

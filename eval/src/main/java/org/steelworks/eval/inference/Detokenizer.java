package org.steelworks.eval.inference;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.text.tokens.Tokenizer;

/**
 * An incremental detokenizer. The concatenated pieces equal the text of all tokens.
 *
 * <p>A token's text depends on the preceding tokens. For example, the first word has no leading space. The tokens of
 * the previous piece are therefore decoded again with the new ones. Tokens that end inside a character are buffered.
 */
public final class Detokenizer {
    private static final char REPLACEMENT_CHAR = '\uFFFD';

    /** The end of a prompt in the plain format. The model generates the space after it. */
    private static final String PLAIN_ASSISTANT_PREFIX = "Assistant:";

    private final Tokenizer tokenizer;
    private final boolean skipSpecial;
    /** The tokens of the last emitted piece, followed by the buffered tokens. */
    private final List<Integer> tokens = new ArrayList<>();

    private boolean stripLeadingSpace;
    private int emittedTokens;
    /** The tokens of the last emitted piece, decoded without their context. */
    private String emittedText = "";

    /** @param skipSpecial leaves special tokens out */
    public Detokenizer(Tokenizer tokenizer, boolean skipSpecial) {
        this.tokenizer = tokenizer;
        this.skipSpecial = skipSpecial;
    }

    /**
     * Creates a detokenizer for a continuation. The first token keeps its leading space, which SentencePiece drops at
     * the start of a text.
     */
    public static Detokenizer forContinuation(Tokenizer tokenizer) {
        Detokenizer detokenizer = new Detokenizer(tokenizer, true);
        for (int id : tokenizer.encode("a")) {
            detokenizer.add(id);
        }
        detokenizer.flush();
        return detokenizer;
    }

    /** Creates a detokenizer for a chat answer. It drops the space that precedes an answer in the plain format. */
    public static Detokenizer forChatAnswer(Tokenizer tokenizer, int[] prompt) {
        if (!spacePrecedesAnswer(tokenizer, prompt)) {
            return new Detokenizer(tokenizer, true);
        }
        Detokenizer detokenizer = forContinuation(tokenizer);
        detokenizer.stripLeadingSpace = true;
        return detokenizer;
    }

    /**
     * Whether the prompt ends in {@code Assistant:} without a trailing space, so that the model's output starts with
     * one.
     */
    public static boolean spacePrecedesAnswer(Tokenizer tokenizer, int[] prompt) {
        int[] promptTail =
                Arrays.copyOfRange(prompt, Math.max(0, prompt.length - PLAIN_ASSISTANT_PREFIX.length()), prompt.length);
        return tokenizer.decode(promptTail, false).endsWith(PLAIN_ASSISTANT_PREFIX);
    }

    /** Adds a token and returns the new text, which is empty while a character is incomplete. */
    public String add(int id) {
        tokens.add(id);
        String text = text();
        return text.length() > emittedText.length() && text.charAt(text.length() - 1) != REPLACEMENT_CHAR
                ? emit(text)
                : "";
    }

    /** Returns any buffered text. */
    public String flush() {
        String text = text();
        return text.length() > emittedText.length() ? emit(text) : "";
    }

    private String text() {
        return tokenizer.decode(tokens.stream().mapToInt(Integer::intValue).toArray(), skipSpecial);
    }

    private String emit(String text) {
        String piece = text.substring(emittedText.length());
        tokens.subList(0, emittedTokens).clear();
        emittedTokens = tokens.size();
        emittedText = text();
        boolean stripSpace = stripLeadingSpace && piece.startsWith(" ");
        stripLeadingSpace = false;
        return stripSpace ? piece.substring(1) : piece;
    }
}

package org.steelworks.checkpoint.gguf;

import java.util.List;

/**
 * A tokenizer as llama.cpp reads it.
 *
 * @param tokens one for each row of the embedding
 * @param bos -1 if there is none
 * @param addBos whether a plain prompt starts with {@code bos}
 * @param ends distinct tokens that end generation. The first is the {@code eos_token} of the chat template
 * @param chatTemplate in Jinja, or null
 */
public record GgufVocabulary(
        GgufSegmentation segmentation,
        List<Token> tokens,
        int bos,
        boolean addBos,
        List<Integer> ends,
        String chatTemplate) {

    private static final List<String> END_KEYS = List.of("eos_token_id", "eot_token_id", "eom_token_id");
    private static final String PREFIX = "tokenizer.ggml.";

    /** How llama.cpp treats a token. */
    public enum Kind {
        NORMAL(1),
        /** SentencePiece's token for unknown text. */
        UNKNOWN(2),
        /** A special token. */
        CONTROL(3),
        /** An added token that is not special. */
        USER_DEFINED(4),
        /** A row of a padded embedding. */
        UNUSED(5),
        /** A SentencePiece token for one byte, such as {@code <0x0A>}. */
        BYTE(6);

        private final int code;

        Kind(int code) {
            this.code = code;
        }
    }

    /** A token's text as {@code tokenizer.json} spells it. */
    public record Token(String text, Kind kind) {}

    /** The end tokens for which GGUF has no key. */
    public List<Integer> omittedEnds() {
        return ends.stream().skip(END_KEYS.size()).toList();
    }

    private void describeTokens(GgufHeader header, String model, String preTokenizer) {
        header.putText(PREFIX + "model", model);
        header.putText(PREFIX + "pre", preTokenizer);
        header.putTexts(PREFIX + "tokens", tokens.stream().map(Token::text).toList());
        header.putIntegers(
                PREFIX + "token_type",
                tokens.stream().map(token -> token.kind().code).toList());
    }

    void describe(GgufHeader header) {
        if (segmentation instanceof GgufSegmentation.ByteLevel bytes) {
            describeTokens(header, "gpt2", bytes.preTokenizer());
            header.putTexts(PREFIX + "merges", bytes.merges());
        } else if (segmentation instanceof GgufSegmentation.SentencePiece pieces) {
            describeTokens(header, "llama", "default");
            header.putFloats(PREFIX + "scores", pieces.scores());
            header.putFlag(PREFIX + "add_space_prefix", pieces.spacePrefix());
        }
        int unknown = tokens.stream().map(Token::kind).toList().indexOf(Kind.UNKNOWN);
        if (unknown >= 0) {
            header.putCount(PREFIX + "unknown_token_id", unknown);
        }
        if (bos >= 0) {
            header.putCount(PREFIX + "bos_token_id", bos);
        }
        for (int i = 0; i < Math.min(ends.size(), END_KEYS.size()); i++) {
            header.putCount(PREFIX + END_KEYS.get(i), ends.get(i));
        }
        header.putFlag(PREFIX + "add_bos_token", addBos);
        if (chatTemplate != null) {
            header.putText("tokenizer.chat_template", chatTemplate);
        }
    }
}

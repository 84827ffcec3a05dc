package org.steelworks.checkpoint.gguf;

import java.util.List;

/**
 * The tokenizer metadata of a GGUF file.
 *
 * @param tokens one token per embedding row
 * @param bos the BOS token id, or -1 if there is none
 * @param addBos whether BOS is prepended to a plain prompt
 * @param ends the distinct EOS token ids. The first is the {@code eos_token} of the chat template
 * @param chatTemplate the Jinja chat template, or null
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
        /** A placeholder for a padding row of the embedding matrix. */
        UNUSED(5),
        /** A SentencePiece token for one byte, such as {@code <0x0A>}. */
        BYTE(6);

        private final int code;

        Kind(int code) {
            this.code = code;
        }
    }

    /** A vocabulary entry. The text is written as in {@code tokenizer.json}. */
    public record Token(String text, Kind kind) {}

    /** Returns the EOS token ids that are not exported, because GGUF has only three keys for them. */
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

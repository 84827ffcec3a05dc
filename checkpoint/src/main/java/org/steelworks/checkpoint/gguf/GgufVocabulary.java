package org.steelworks.checkpoint.gguf;

import java.util.List;
import org.steelworks.checkpoint.huggingface.WeightsId;

/**
 * The tokenizer metadata of a GGUF file.
 *
 * @param tokens one token per embedding row
 * @param bosTokenId the BOS token id, or -1 if there is none
 * @param addBos whether BOS is prepended to a plain prompt
 * @param eosTokenIds the distinct EOS token ids. The first is the {@code eos_token} of the chat template
 * @param chatTemplate the Jinja chat template, or null
 */
public record GgufVocabulary(
        GgufSegmentation segmentation,
        List<Token> tokens,
        int bosTokenId,
        boolean addBos,
        List<Integer> eosTokenIds,
        String chatTemplate) {

    private static final List<String> EOS_KEYS = List.of("eos_token_id", "eot_token_id", "eom_token_id");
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
    public List<Integer> omittedEosTokenIds() {
        return eosTokenIds.stream().skip(EOS_KEYS.size()).toList();
    }

    /** Returns this vocabulary with the identifier of its model's weights in the chat template, if it has one. */
    public GgufVocabulary marking(WeightsId weights) {
        return chatTemplate == null
                ? this
                : new GgufVocabulary(
                        segmentation, tokens, bosTokenId, addBos, eosTokenIds, weights.markTemplate(chatTemplate));
    }

    private void writeTokens(GgufHeader header, String model, String preTokenizer) {
        header.putString(PREFIX + "model", model);
        header.putString(PREFIX + "pre", preTokenizer);
        header.putStrings(PREFIX + "tokens", tokens.stream().map(Token::text).toList());
        header.putIntegers(
                PREFIX + "token_type",
                tokens.stream().map(token -> token.kind().code).toList());
    }

    void writeMetadata(GgufHeader header) {
        if (segmentation instanceof GgufSegmentation.ByteLevel byteLevel) {
            writeTokens(header, "gpt2", byteLevel.preTokenizer());
            header.putStrings(PREFIX + "merges", byteLevel.merges());
        } else if (segmentation instanceof GgufSegmentation.SentencePiece sentencePiece) {
            writeTokens(header, "llama", "default");
            header.putFloats(PREFIX + "scores", sentencePiece.scores());
            header.putBoolean(PREFIX + "add_space_prefix", sentencePiece.spacePrefix());
            if (!sentencePiece.merges().isEmpty()) {
                header.putStrings(PREFIX + "merges", sentencePiece.merges());
            }
        }
        int unknownTokenId = tokens.stream().map(Token::kind).toList().indexOf(Kind.UNKNOWN);
        if (unknownTokenId >= 0) {
            header.putUint32(PREFIX + "unknown_token_id", unknownTokenId);
        }
        if (bosTokenId >= 0) {
            header.putUint32(PREFIX + "bos_token_id", bosTokenId);
        }
        for (int i = 0; i < Math.min(eosTokenIds.size(), EOS_KEYS.size()); i++) {
            header.putUint32(PREFIX + EOS_KEYS.get(i), eosTokenIds.get(i));
        }
        header.putBoolean(PREFIX + "add_bos_token", addBos);
        if (chatTemplate != null) {
            header.putString("tokenizer.chat_template", chatTemplate);
        }
    }
}

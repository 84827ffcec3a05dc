package org.steelworks.checkpoint.gguf;

import java.util.List;

/** How llama.cpp splits text into the tokens of a vocabulary. */
public sealed interface GgufSegmentation {

    /**
     * Byte-level BPE.
     *
     * @param preTokenizer llama.cpp's name for the pre-tokenizer
     * @param merges the BPE merges as space-separated pairs, in rank order
     */
    record ByteLevel(String preTokenizer, List<String> merges) implements GgufSegmentation {}

    /**
     * SentencePiece BPE, which repeatedly joins the two neighbours that form the token with the highest score.
     *
     * @param scores one for each token
     * @param spacePrefix whether a space is added at the start of a text and after each added token
     * @param merges the merges for programs that use them instead of the scores, or none
     */
    record SentencePiece(List<Float> scores, boolean spacePrefix, List<String> merges) implements GgufSegmentation {}
}

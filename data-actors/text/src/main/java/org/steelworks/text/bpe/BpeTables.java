package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * The lookup tables of a BPE model. Immutable and thread-safe.
 *
 * @param segmentTokens the added tokens that are found within segments, and cached with them. No cut divides one
 */
record BpeTables(
        Vocabulary vocabulary,
        Alphabet alphabet,
        MergeTable merges,
        Junctions junctions,
        Segmenter segmenter,
        AddedTokens segmentTokens) {

    static BpeTables of(
            Vocabulary vocabulary,
            Alphabet alphabet,
            MergeList merges,
            WordSplit split,
            List<AddedToken> segmentTokens) {
        MergeTable table = MergeTable.of(merges, vocabulary, alphabet);
        Junctions junctions = Junctions.of(merges, alphabet);
        Segmenter segmenter = Segmenter.of(split, junctions);
        AddedTokens tokens = new AddedTokens();
        for (AddedToken token : segmentTokens) {
            byte[] content = token.content().getBytes(StandardCharsets.UTF_8);
            tokens.add(token, content);
            segmenter.keepWhole(content);
        }
        return new BpeTables(vocabulary, alphabet, table, junctions, segmenter, tokens);
    }
}

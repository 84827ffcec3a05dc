package org.steelworks.text.bpe;

/** The lookup tables of a BPE model. Immutable and thread-safe. */
record BpeTables(
        Vocabulary vocabulary, Alphabet alphabet, MergeTable merges, Junctions junctions, Segmenter segmenter) {

    static BpeTables of(Vocabulary vocabulary, Alphabet alphabet, MergeList merges, WordSplit split) {
        MergeTable table = MergeTable.of(merges, vocabulary, alphabet);
        Junctions junctions = Junctions.of(merges, alphabet);
        return new BpeTables(vocabulary, alphabet, table, junctions, Segmenter.of(split, junctions));
    }
}

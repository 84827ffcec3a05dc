package org.steelworks.text.bpe;

/**
 * The lookup tables of a byte-level BPE model.
 *
 * @param byteIds the token ID of each byte. It may be {@link Vocabulary#NONE} for a byte that valid text never contains
 * @param ignoreMerges whether a word in the vocabulary is emitted without merging ({@code ignore_merges})
 */
record BpeTables(Vocabulary vocabulary, MergeTable merges, int[] byteIds, boolean ignoreMerges) {

    static BpeTables of(Vocabulary vocabulary, MergeList merges, boolean ignoreMerges) {
        int[] byteIds = new int[256];
        for (int value = 0; value < byteIds.length; value++) {
            byteIds[value] = vocabulary.id(Character.toString(ByteAlphabet.character((byte) value)));
        }
        return new BpeTables(vocabulary, MergeTable.of(merges, vocabulary, byteIds), byteIds, ignoreMerges);
    }
}

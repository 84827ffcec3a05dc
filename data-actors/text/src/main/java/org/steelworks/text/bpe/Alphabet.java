package org.steelworks.text.bpe;

import java.util.List;

/** How a vocabulary spells text: the symbols from which merging starts, and the text that tokens stand for. */
sealed interface Alphabet permits ByteSymbols, CharacterSymbols {
    /** The ID of the symbol that covers exactly this byte, or {@link Vocabulary#NONE}. */
    int byteId(byte value);

    /** Whether every byte that can occur in valid UTF-8 has a symbol. */
    default boolean isComplete() {
        for (int value = 0; value < 256; value++) {
            if (ByteAlphabet.isInText(value) && byteId((byte) value) < 0) {
                return false;
            }
        }
        return true;
    }

    /** An offset at which a symbol starts: {@code at}, or one of the three before it. */
    int symbolStart(byte[] text, int at);

    /**
     * Reads the symbols of {@code text[from, to)}, which must begin and end where symbols do.
     *
     * @param starts receives the offset of each symbol in the text
     * @return the number of symbols, which is at most the number of bytes
     */
    int read(byte[] text, int from, int to, int[] ids, int[] starts);

    /** Records the text on both sides of a merge, whose tokens are {@code pair[from, space)} and {@code pair(space, to)}. */
    void addJunction(byte[] pair, int from, int space, int to, Junctions junctions);

    /** The text that these tokens stand for. Invalid UTF-8 becomes U+FFFD. */
    String decode(List<String> tokens);
}

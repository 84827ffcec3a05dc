package org.steelworks.text.fasttext;

/** fastText's variant of the 32-bit FNV-1a hash, which treats bytes as signed. */
final class Fnv1a {
    static final int OFFSET_BASIS = 0x811C9DC5;
    private static final int PRIME = 16777619;

    private Fnv1a() {}

    static int update(int hash, byte next) {
        return (hash ^ next) * PRIME;
    }

    static int of(byte[] text, int from, int to) {
        int hash = OFFSET_BASIS;
        for (int i = from; i < to; i++) {
            hash = update(hash, text[i]);
        }
        return hash;
    }
}

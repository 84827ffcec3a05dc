package org.steelworks.data.finetune.example;

import java.util.Arrays;

/** A growable list of token IDs. */
final class TokenList {
    private int[] ids = new int[64];
    private int size;

    TokenList add(int[] more) {
        if (ids.length - size < more.length) {
            ids = Arrays.copyOf(ids, Math.max(2 * ids.length, size + more.length));
        }
        System.arraycopy(more, 0, ids, size, more.length);
        size += more.length;
        return this;
    }

    /** Returns the contents and clears the list. */
    int[] drain() {
        int[] taken = Arrays.copyOf(ids, size);
        size = 0;
        return taken;
    }
}

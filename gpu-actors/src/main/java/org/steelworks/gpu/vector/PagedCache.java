package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.spec.ModelSpec;

/**
 * The paged KV cache and token IDs of one sequence. Pages hold 64 positions and are allocated on demand. Full pages are
 * immutable, so sequences with a common prefix share them. Keys and values are stored per head as fp32 panels (see
 * {@link Kernels}). Not thread-safe.
 */
public final class PagedCache {
    static final int PAGE_SIZE = Kernels.PANEL;

    private final ModelSpec spec;
    private final int headSize;
    /** Each page holds one array per layer. */
    private final List<int[][]> pages = new ArrayList<>();

    private int[] tokens = new int[PAGE_SIZE];
    private int length;

    public PagedCache(ModelSpec spec) {
        this.spec = spec;
        this.headSize = spec.attention().headSize();
    }

    /** Bytes of a cache with this many positions. */
    public static long bytes(ModelSpec spec, int positions) {
        long pages = (positions + PAGE_SIZE - 1L) / PAGE_SIZE;
        return pages
                * spec.layers()
                * spec.attention().kvHeads()
                * headWords(spec.attention().headSize())
                * Integer.BYTES;
    }

    private static int headWords(int headSize) {
        return PAGE_SIZE * (headSize + PackedMatrix.padded(headSize));
    }

    public int length() {
        return length;
    }

    /** The number of leading tokens that equal those of {@code ids}. */
    public int commonPrefixLength(int[] ids) {
        int mismatch = Arrays.mismatch(tokens, 0, length, ids, 0, ids.length);
        return mismatch < 0 ? length : mismatch;
    }

    /** Replaces the content with the first positions of another sequence. */
    public void copyPrefix(PagedCache from, int positions) {
        pages.clear();
        pages.addAll(from.pages.subList(0, positions / PAGE_SIZE));
        if (positions % PAGE_SIZE != 0) {
            pages.add(Arrays.stream(from.pages.get(positions / PAGE_SIZE))
                    .map(int[]::clone)
                    .toArray(int[][]::new));
        }
        tokens = Arrays.copyOf(from.tokens, positions + PAGE_SIZE);
        length = positions;
    }

    /** Allocates room for more positions. */
    void reserve(int count) {
        while (pages.size() * PAGE_SIZE < length + count) {
            pages.add(new int[spec.layers()][spec.attention().kvHeads() * headWords(headSize)]);
        }
    }

    /** Commits tokens whose keys and values have been stored in all layers. */
    void append(int[] ids) {
        if (length + ids.length > tokens.length) {
            tokens = Arrays.copyOf(tokens, 2 * (length + ids.length));
        }
        System.arraycopy(ids, 0, tokens, length, ids.length);
        length += ids.length;
    }

    void store(int layer, int head, int position, float[] keys, float[] values, int from) {
        int[] page = page(position / PAGE_SIZE, layer);
        int slot = position % PAGE_SIZE;
        for (int e = 0; e < headSize; e++) {
            page[keyOffset(head) + e * PAGE_SIZE + slot] = Float.floatToRawIntBits(keys[from + e]);
            page[valueOffset(head, e / Kernels.PANEL) + slot * Kernels.PANEL + e % Kernels.PANEL] =
                    Float.floatToRawIntBits(values[from + e]);
        }
    }

    int[] page(int page, int layer) {
        return pages.get(page)[layer];
    }

    /** Returns the offset in a page of a head's keys, which have the layout [head dimension][64 positions]. */
    int keyOffset(int head) {
        return head * headWords(headSize);
    }

    /**
     * Returns the offset in a page of one panel of a head's values, which has the layout [64 positions][64 head
     * dimensions].
     */
    int valueOffset(int head, int panel) {
        return keyOffset(head) + PAGE_SIZE * (headSize + panel * Kernels.PANEL);
    }
}

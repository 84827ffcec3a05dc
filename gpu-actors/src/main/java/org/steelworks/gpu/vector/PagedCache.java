package org.steelworks.gpu.vector;

import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;

/**
 * The token IDs of one sequence, and what the layers remember of them. Not thread-safe.
 *
 * <p>An attention layer has pages of 64 positions, which are allocated on demand. Keys and values are stored per head as
 * fp32 panels (see {@link Kernels}). A stored position never changes, so sequences with a common prefix share its full
 * pages. A layer with a window drops the pages that have left it. A convolution or delta-rule layer has a state, which
 * each token overwrites. Such layers forget, so the cache returns to an earlier position only through a
 * {@link #snapshot}. A layer that {@linkplain ModelSpec#readsKeys reads the keys} of another one has no memory.
 */
public final class PagedCache {
    /** The largest number of tokens that {@link #chunkEnd} puts into one pass. */
    private static final int CHUNK_TOKENS = 128;

    static final int PAGE_SIZE = Kernels.PANEL;

    /**
     * What the layers remember. Both arrays have an element for each layer.
     *
     * @param pages by page number. A dropped or unallocated page is null
     * @param states null for an attention layer, and before the first token
     */
    private record Memory(int[][][] pages, float[][] states) {}

    private final ModelSpec spec;
    /** For each layer, the size of the heads in its pages, or 0 if it has no pages. */
    private final int[] headSizes;

    private final boolean hasStates;
    /** The window of the layers that have one, or 0. */
    private final int window;

    private final Memory live;
    /** By position, the memory of the layers that forget. */
    private final NavigableMap<Integer, Memory> snapshots = new TreeMap<>();

    private int[] tokens = new int[PAGE_SIZE];
    private int length;
    /** Whether a snapshot or another cache has the same state arrays, so that a pass must copy them first. */
    private boolean sharesStates;
    /** Whether a pass has begun to overwrite the states, and has not finished. */
    private boolean interrupted;

    public PagedCache(ModelSpec spec) {
        this.spec = spec;
        this.headSizes = IntStream.range(0, spec.layers())
                .map(layer -> storedHeadSize(spec, layer))
                .toArray();
        this.hasStates = hasStates(spec);
        this.window =
                spec.hasLayer(LayerType.SLIDING_ATTENTION) ? spec.attention().window() : 0;
        this.live = new Memory(new int[spec.layers()][0][], new float[spec.layers()][]);
    }

    static boolean hasStates(ModelSpec spec) {
        return IntStream.range(0, spec.layers())
                .anyMatch(layer -> !spec.layerType(layer).isAttention());
    }

    /** The most bytes that a cache with this many positions and snapshots takes, also while it computes a chunk. */
    public static long bytes(ModelSpec spec, int positions, int snapshots) {
        long bytes = 0;
        for (int layer = 0; layer < spec.layers(); layer++) {
            long pages = pageCount(positions);
            if (spec.windowOf(layer) != 0) {
                // a window may start anywhere within a page
                long windowPages = pageCount(spec.windowOf(layer)) + 1L;
                pages = Math.min(pages, (1 + snapshots) * windowPages + pageCount(CHUNK_TOKENS));
            }
            bytes += (pages * pageWords(spec, storedHeadSize(spec, layer)) + (1 + snapshots) * stateLength(spec, layer))
                    * Float.BYTES;
        }
        return bytes;
    }

    /** The bytes of the pages and states that this cache and its snapshots hold. */
    public long bytes() {
        Set<int[]> pages = Collections.newSetFromMap(new IdentityHashMap<>());
        Set<float[]> states = Collections.newSetFromMap(new IdentityHashMap<>());
        Stream.concat(Stream.of(live), snapshots.values().stream()).forEach(memory -> {
            Stream.of(memory.pages).flatMap(Stream::of).filter(Objects::nonNull).forEach(pages::add);
            Stream.of(memory.states).filter(Objects::nonNull).forEach(states::add);
        });
        return Float.BYTES
                * (pages.stream().mapToLong(page -> page.length).sum()
                        + states.stream().mapToLong(state -> state.length).sum());
    }

    private static int pageCount(int positions) {
        return (int) ((positions + PAGE_SIZE - 1L) / PAGE_SIZE);
    }

    private static int storedHeadSize(ModelSpec spec, int layer) {
        return spec.layerType(layer).isAttention() && !spec.readsKeys(layer)
                ? spec.attentionOf(layer).headSize()
                : 0;
    }

    private boolean hasPages(int layer) {
        return headSizes[layer] != 0;
    }

    private static int pageWords(ModelSpec spec, int headSize) {
        return spec.attention().kvHeads() * headWords(headSize);
    }

    private static int headWords(int headSize) {
        return PAGE_SIZE * (headSize + PackedMatrix.padded(headSize));
    }

    private static long stateLength(ModelSpec spec, int layer) {
        return switch (spec.layerType(layer)) {
            case FULL_ATTENTION, SLIDING_ATTENTION -> 0;
            case CONV -> ConvolutionCore.stateLength(spec);
            case LINEAR_ATTENTION -> DeltaRuleCore.stateLength(spec);
        };
    }

    /** The first position that the query at {@code position} sees. A window of 0 stands for full attention. */
    static int firstVisible(int window, int position) {
        return window == 0 ? 0 : Math.max(0, position - window + 1);
    }

    public int length() {
        return length;
    }

    /** The number of leading tokens that equal those of {@code ids}. */
    public int commonPrefixLength(int[] ids) {
        int mismatch = Arrays.mismatch(tokens, 0, length, ids, 0, ids.length);
        return mismatch < 0 ? length : mismatch;
    }

    /** Whether any layer forgets. Otherwise every prefix can be reused, and no snapshot is needed. */
    public boolean forgets() {
        return hasStates || window != 0;
    }

    /** Whether the memory after {@code positions} tokens contains that after {@code earlier} tokens. */
    private boolean canReturn(int positions, int earlier) {
        return hasStates
                ? earlier == positions
                : earlier <= positions
                        && firstVisible(window, earlier) / PAGE_SIZE == firstVisible(window, positions) / PAGE_SIZE;
    }

    /**
     * Returns where the next chunk of a long input should end.
     *
     * @param inputLength the length of the whole input
     * @param stops positions to copy or keep. Right after the pass that reaches one, the cache can return to it
     */
    public int chunkEnd(int inputLength, int... stops) {
        int end = Math.min(inputLength, length + CHUNK_TOKENS);
        for (int stop : stops) {
            if (length < stop && stop < end && !canReturn(end, stop)) {
                end = stop;
            }
        }
        return end;
    }

    /** Keeps the current position reusable. The snapshot shares its memory until later tokens would change it. */
    public void snapshot() {
        requireUsable();
        if (forgets() && !snapshots.containsKey(length)) {
            int[][][] pages = new int[spec.layers()][0][];
            for (int layer = 0; layer < pages.length; layer++) {
                if (spec.windowOf(layer) != 0) {
                    pages[layer] = live.pages[layer].clone();
                }
            }
            snapshots.put(length, new Memory(pages, live.states.clone()));
            sharesStates = true;
        }
    }

    /** Returns the longest prefix of at most {@code limit} positions that {@link #copyPrefix} can take from here. */
    public int reusableLength(int limit) {
        int end = Math.max(0, Math.min(limit, length));
        return memoryAt(end) != null ? end : Objects.requireNonNullElse(snapshots.floorKey(end), 0);
    }

    /** Returns a memory that contains the one after this many tokens, or null if there is none. */
    private Memory memoryAt(int positions) {
        Integer snapshot = snapshots.ceilingKey(positions);
        if (snapshot != null && canReturn(snapshot, positions)) {
            return snapshots.get(snapshot);
        }
        return !interrupted && canReturn(length, positions) ? live : null;
    }

    /**
     * Replaces the content with the first positions of another sequence. Snapshots of tokens that both have in common
     * remain.
     *
     * @param positions a result of {@link #reusableLength} of the other sequence
     */
    public void copyPrefix(PagedCache from, int positions) {
        Memory source = positions == 0 ? new PagedCache(spec).live : from.memoryAt(positions);
        if (source == null) {
            throw new IllegalArgumentException(
                    "a cache of " + from.length + " positions has no snapshot at " + positions);
        }
        for (int layer = 0; layer < spec.layers(); layer++) {
            live.states[layer] = source.states[layer];
            if (hasPages(layer)) {
                int[][] pages = (spec.windowOf(layer) == 0 ? from.live : source).pages[layer];
                pages = Arrays.copyOf(pages, pageCount(positions));
                if (positions % PAGE_SIZE != 0) {
                    pages[pages.length - 1] = pages[pages.length - 1].clone();
                }
                live.pages[layer] = pages;
            }
        }
        int[] prefix = Arrays.copyOf(from.tokens, positions);
        snapshots.tailMap(commonPrefixLength(prefix), false).clear();
        tokens = prefix;
        length = positions;
        interrupted = false;
        sharesStates = true;
        from.sharesStates = true;
    }

    void requireUsable() {
        if (interrupted) {
            throw new IllegalStateException("a cache cannot continue after a pass that was cancelled or failed");
        }
    }

    /** Makes room for more positions. A cache with states is unusable from here until {@link #append}. */
    void reserve(int count) {
        int pageCount = pageCount(length + count);
        for (int layer = 0; layer < spec.layers(); layer++) {
            if (hasPages(layer)) {
                if (live.pages[layer].length < pageCount) {
                    live.pages[layer] = Arrays.copyOf(live.pages[layer], pageCount);
                }
                for (int page = length / PAGE_SIZE; page < pageCount; page++) {
                    if (live.pages[layer][page] == null) {
                        live.pages[layer][page] = new int[pageWords(spec, headSizes[layer])];
                    }
                }
            } else if (live.states[layer] == null && !spec.layerType(layer).isAttention()) {
                live.states[layer] = new float[Math.toIntExact(stateLength(spec, layer))];
            } else if (live.states[layer] != null && sharesStates) {
                live.states[layer] = live.states[layer].clone();
            }
        }
        sharesStates = false;
        interrupted = hasStates;
    }

    /** Commits tokens that all layers have processed, and drops the pages that have left their window. */
    void append(int[] ids) {
        if (length + ids.length > tokens.length) {
            tokens = Arrays.copyOf(tokens, 2 * (length + ids.length));
        }
        System.arraycopy(ids, 0, tokens, length, ids.length);
        int firstPage = firstVisible(window, length) / PAGE_SIZE;
        length += ids.length;
        interrupted = false;
        for (int layer = 0; layer < spec.layers(); layer++) {
            if (hasPages(layer) && spec.windowOf(layer) != 0) {
                Arrays.fill(live.pages[layer], firstPage, firstVisible(window, length) / PAGE_SIZE, null);
            }
        }
    }

    /** Stores one head's key and value, which start at two offsets in {@code x}. */
    void store(int layer, int head, int position, float[] x, int key, int value) {
        int[] page = page(position / PAGE_SIZE, layer);
        int headSize = headSizes[layer];
        int slot = position % PAGE_SIZE;
        for (int e = 0; e < headSize; e++) {
            page[keyOffset(headSize, head) + e * PAGE_SIZE + slot] = Float.floatToRawIntBits(x[key + e]);
            page[valueOffset(headSize, head, e / Kernels.PANEL) + slot * Kernels.PANEL + e % Kernels.PANEL] =
                    Float.floatToRawIntBits(x[value + e]);
        }
    }

    /** The state of a convolution or delta-rule layer, which its core updates in place. It starts as zeros. */
    float[] state(int layer) {
        return live.states[layer];
    }

    int[] page(int page, int layer) {
        return live.pages[layer][page];
    }

    /** Returns the offset in a page of a head's keys, which have the layout [head dimension][64 positions]. */
    static int keyOffset(int headSize, int head) {
        return head * headWords(headSize);
    }

    /**
     * Returns the offset in a page of one panel of a head's values, which has the layout [64 positions][64 head
     * dimensions].
     */
    static int valueOffset(int headSize, int head, int panel) {
        return keyOffset(headSize, head) + PAGE_SIZE * (headSize + panel * Kernels.PANEL);
    }
}

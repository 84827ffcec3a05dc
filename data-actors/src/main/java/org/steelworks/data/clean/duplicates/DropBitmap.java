package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;

/**
 * The result of one deduplicator: a bitmap of the dropped documents, and a few example (dropped, kept) pairs for each
 * input part.
 */
final class DropBitmap implements Closeable {
    private static final String BITMAP_FILE = "dropped";
    private static final String PAIRS_FILE = "pairs";

    private final Path folder;
    private final DroppedPairs pairs;
    private final MappedLongs bits;

    private DropBitmap(Path folder, DroppedPairs pairs, MappedLongs bits) {
        this.folder = folder;
        this.pairs = pairs;
        this.bits = bits;
    }

    static DropBitmap create(Path folder, SignatureSource source) throws IOException {
        return new DropBitmap(
                folder,
                new DroppedPairs(source.partRanges(), Duplicates.MAX_PAIRS),
                new MappedLongs(folder.resolve(BITMAP_FILE), source.documentCount() / Long.SIZE + 1));
    }

    /** Opens a {@link #save saved} result read-only. The returned instance is thread-safe. */
    static DropBitmap open(Path folder, SignatureSource source) throws IOException {
        DroppedPairs pairs = new DroppedPairs(source.partRanges(), Duplicates.MAX_PAIRS);
        pairs.read(folder.resolve(PAIRS_FILE));
        return new DropBitmap(folder, pairs, new MappedLongs(folder.resolve(BITMAP_FILE)));
    }

    void drop(long document, long kept) {
        bits.put(document >>> 6, bits.get(document >>> 6) | (1L << document));
        pairs.offer(document, kept);
    }

    boolean isDropped(long document) {
        return (bits.get(document >>> 6) & (1L << document)) != 0;
    }

    Map<Long, Long> pairs(int part) {
        return Collections.unmodifiableMap(pairs.of(part));
    }

    void save() throws IOException {
        bits.force();
        pairs.write(folder.resolve(PAIRS_FILE));
    }

    @Override
    public void close() {
        bits.close();
    }
}

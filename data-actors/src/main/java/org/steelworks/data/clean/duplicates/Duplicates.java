package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Which documents are duplicates, and by which deduplicator. Any thread may ask until it is closed. */
public final class Duplicates implements Closeable {
    /** Pairs that are known of a part of the inputs and a deduplicator. */
    public static final int PAIRS = 10;

    private final List<Marks> marks = new ArrayList<>();

    /** @param folders with the {@link Marks} of each deduplicator */
    Duplicates(List<Path> folders, SignatureSource source) throws IOException {
        try {
            for (Path folder : folders) {
                marks.add(Marks.open(folder, source));
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Number, from 1, of the deduplicator that drops the document; 0 where it stays. */
    public int droppedBy(long document) {
        for (int i = 0; i < marks.size(); i++) {
            if (marks.get(i).isDropped(document)) {
                return i + 1;
            }
        }
        return 0;
    }

    /**
     * The first documents of a part of the inputs that a deduplicator drops, each with the one that stays in its place.
     * That one may be of another part, and a later deduplicator may have dropped it.
     *
     * @param deduplicator its number, from 1
     * @param part from 0
     */
    public Map<Long, Long> pairs(int deduplicator, int part) {
        return marks.get(deduplicator - 1).pairs(part);
    }

    @Override
    public void close() {
        marks.forEach(Marks::close);
    }
}

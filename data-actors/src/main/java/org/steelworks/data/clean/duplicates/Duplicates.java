package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The result of a duplicate search: which deduplicator dropped which documents. Thread-safe until closed. */
public final class Duplicates implements Closeable {
    /** The maximum number of example pairs per input part and deduplicator. */
    public static final int MAX_PAIRS = 10;

    private final List<DropBitmap> marks = new ArrayList<>();

    /** @param folders one folder of {@link DropBitmap} per deduplicator */
    Duplicates(List<Path> folders, SignatureSource source) throws IOException {
        try {
            for (Path folder : folders) {
                marks.add(DropBitmap.open(folder, source));
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns the 1-based number of the deduplicator that drops the document, or 0 if it is kept. */
    public int droppedBy(long document) {
        for (int i = 0; i < marks.size(); i++) {
            if (marks.get(i).isDropped(document)) {
                return i + 1;
            }
        }
        return 0;
    }

    /**
     * Maps the first dropped documents of an input part to the documents kept instead. A kept document may belong to
     * another part, and a later deduplicator may drop it.
     *
     * @param deduplicator the 1-based deduplicator number
     * @param part the 0-based part index
     */
    public Map<Long, Long> pairs(int deduplicator, int part) {
        return marks.get(deduplicator - 1).pairs(part);
    }

    @Override
    public void close() {
        marks.forEach(DropBitmap::close);
    }
}

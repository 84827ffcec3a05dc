package org.steelworks.data.clean.duplicates;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.Likeness;

/**
 * Stores one deduplicator's lookup keys, such as LSH band hashes, by column, so that sorting by one key does not read
 * whole signatures.
 *
 * <p>There is one file per slice (a run of consecutive signature files). It consists of blocks of documents, each in
 * column-major order. {@link Likeness.Verified} adds a column with the position and length of each signature.
 */
final class KeyTable {
    private static final String FILE = "keys";
    private static final int BLOCK_LONGS = 1 << 17;
    private static final int LENGTH_BITS = 20;

    private final SignatureSource source;
    private final int deduplicator;
    private final List<Path> folders;
    private final Ranges slices;
    private final boolean verified;
    private final int keys;
    private final int width;
    private final int columns;
    private final int blockDocuments;

    /** Receives a key followed by its document. The array is overwritten later. */
    interface Sink {
        void accept(long[] record) throws IOException;
    }

    /** Supplies open files, and closes them later. */
    interface OpenFiles {
        LongFile get(Path file) throws IOException;
    }

    /** @param folders one folder per slice */
    KeyTable(SignatureSource source, int deduplicator, List<Path> folders) {
        this.source = source;
        this.deduplicator = deduplicator;
        this.folders = folders;
        slices = new Ranges(IntStream.rangeClosed(1, folders.size())
                .mapToLong(slice -> source.contents().start(firstFile(slice)))
                .toArray());
        Deduplicator operator = source.deduplicators().get(deduplicator);
        verified = operator.similarity() instanceof Likeness.Verified;
        keys = keys(operator);
        width = verified ? 1 : operator.signatureLongs(0) / keys;
        columns = verified ? keys + 1 : keys;
        blockDocuments = Math.max(1, BLOCK_LONGS / (columns * width));
    }

    /** The number of keys of a document. */
    static int keys(Deduplicator deduplicator) {
        if (deduplicator.similarity() instanceof Likeness.Verified similarity) {
            return similarity.keys();
        }
        return deduplicator.similarity() instanceof Likeness.AnyPairEqual ? deduplicator.signatureLongs(0) / 2 : 1;
    }

    /** The number of longs per key. */
    int width() {
        return width;
    }

    private int firstFile(int slice) {
        return (int) ((long) slice * source.contents().size() / folders.size());
    }

    /** Writes the file of a slice into a folder. */
    void write(int slice, Path folder) throws IOException {
        long[][] block = new long[columns][blockDocuments * width];
        int rows = 0;
        try (LongWriter out = new LongWriter(folder.resolve(FILE))) {
            for (int file = firstFile(slice); file < firstFile(slice + 1); file++) {
                long found = 0;
                try (Signatures.Reader in = new Signatures.Reader(source.files().apply(file), source.deduplicators())) {
                    for (; in.hasNext(); found++) {
                        in.nextIndex();
                        fill(block, rows++, in);
                        if (rows == blockDocuments) {
                            flush(block, rows, out);
                            rows = 0;
                        }
                    }
                }
                requireDocuments(file, found);
            }
            flush(block, rows, out);
        }
    }

    private void fill(long[][] block, int row, Signatures.Reader in) {
        long[] signature = in.signature(deduplicator);
        int at = verified ? 1 : 0;
        for (int key = 0; key < keys; key++) {
            for (int i = 0; i < width; i++) {
                block[key][row * width + i] = signature[at++];
            }
        }
        if (verified) {
            int length = source.deduplicators().get(deduplicator).signatureLongs(signature[0]);
            block[keys][row] = (in.start(deduplicator) << LENGTH_BITS) | Objects.checkIndex(length, 1 << LENGTH_BITS);
        }
    }

    private void flush(long[][] block, int rows, LongWriter out) throws IOException {
        for (long[] column : block) {
            out.write(column, rows * width);
        }
    }

    private void requireDocuments(int file, long found) throws EOFException {
        long expected = source.contents().start(file + 1) - source.contents().start(file);
        if (found != expected) {
            throw new EOFException("the signatures of " + expected + " documents were expected in "
                    + source.files().apply(file) + ", there are " + found + "; remove the folder to clean again");
        }
    }

    /** Reads one key column in document order. */
    void read(int key, Sink sink) throws IOException {
        long[] column = new long[(int) Math.min(blockDocuments, source.documents()) * width];
        long[] record = new long[width + 1];
        for (int slice = 0; slice < folders.size(); slice++) {
            long end = slices.start(slice + 1);
            try (LongFile in = new LongFile(folders.get(slice).resolve(FILE))) {
                for (long first = slices.start(slice); first < end; first += blockDocuments) {
                    int rows = (int) Math.min(blockDocuments, end - first);
                    in.read(position(slice, first, key), column, rows * width);
                    for (int row = 0; row < rows; row++) {
                        for (int i = 0; i < width; i++) {
                            record[i] = column[row * width + i];
                        }
                        record[width] = first + row;
                        sink.accept(record);
                    }
                }
            }
        }
    }

    /** Reads a full signature from its unit's file. Only for {@link Likeness.Verified}. */
    long[] signature(long document, OpenFiles files) throws IOException {
        int slice = slices.indexOf(document);
        long[] extent = new long[1];
        files.get(folders.get(slice).resolve(FILE)).read(position(slice, document, keys), extent, 1);
        long[] signature = new long[(int) extent[0] & ((1 << LENGTH_BITS) - 1)];
        files.get(source.files().apply(source.contents().indexOf(document)))
                .read(extent[0] >>> LENGTH_BITS, signature, signature.length);
        return signature;
    }

    private long position(int slice, long document, int column) {
        long row = (document - slices.start(slice)) % blockDocuments;
        long first = document - row;
        long rows = Math.min(blockDocuments, slices.start(slice + 1) - first);
        return ((first - slices.start(slice)) * columns + column * rows + row) * width;
    }
}

package org.steelworks.data.clean.duplicates;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.MatchCriterion;

/**
 * Stores one deduplicator's lookup keys, such as LSH band hashes, by column, so that sorting by one key does not read
 * whole signatures.
 *
 * <p>There is one file per slice (a run of consecutive signature files). It consists of blocks of documents, each in
 * column-major order. {@link MatchCriterion.Verified} adds a column with the position and length of each signature.
 */
final class KeyTable {
    private static final String FILE = "keys";
    private static final int BLOCK_LONGS = 1 << 17;
    private static final int LENGTH_BITS = 20;

    private final SignatureSource source;
    private final int deduplicator;
    private final List<Path> folders;
    private final Ranges slices;
    private final boolean needsVerification;
    private final int keyCount;
    private final int longsPerKey;
    private final int columns;
    private final int documentsPerBlock;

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
                .mapToLong(slice -> source.fileRanges().start(firstFile(slice)))
                .toArray());
        Deduplicator operator = source.deduplicators().get(deduplicator);
        needsVerification = operator.similarity() instanceof MatchCriterion.Verified;
        keyCount = keyCount(operator);
        longsPerKey = needsVerification ? 1 : operator.signatureLongs(0) / keyCount;
        columns = needsVerification ? keyCount + 1 : keyCount;
        documentsPerBlock = Math.max(1, BLOCK_LONGS / (columns * longsPerKey));
    }

    /** The number of keys of a document. */
    static int keyCount(Deduplicator deduplicator) {
        if (deduplicator.similarity() instanceof MatchCriterion.Verified similarity) {
            return similarity.keys();
        }
        return deduplicator.similarity() instanceof MatchCriterion.AnyPairEqual
                ? deduplicator.signatureLongs(0) / 2
                : 1;
    }

    /** The number of longs per key. */
    int longsPerKey() {
        return longsPerKey;
    }

    private int firstFile(int slice) {
        return (int) ((long) slice * source.fileRanges().size() / folders.size());
    }

    /** Writes the file of a slice into a folder. */
    void write(int slice, Path folder) throws IOException {
        long[][] block = new long[columns][documentsPerBlock * longsPerKey];
        int rows = 0;
        try (LongWriter out = new LongWriter(folder.resolve(FILE))) {
            for (int file = firstFile(slice); file < firstFile(slice + 1); file++) {
                long documentsRead = 0;
                try (Signatures.Reader in = new Signatures.Reader(source.files().apply(file), source.deduplicators())) {
                    for (; in.hasNext(); documentsRead++) {
                        in.nextIndex();
                        fill(block, rows++, in);
                        if (rows == documentsPerBlock) {
                            flush(block, rows, out);
                            rows = 0;
                        }
                    }
                }
                checkDocumentCount(file, documentsRead);
            }
            flush(block, rows, out);
        }
    }

    private void fill(long[][] block, int row, Signatures.Reader in) {
        long[] signature = in.signature(deduplicator);
        int signatureOffset = needsVerification ? 1 : 0;
        for (int key = 0; key < keyCount; key++) {
            for (int i = 0; i < longsPerKey; i++) {
                block[key][row * longsPerKey + i] = signature[signatureOffset++];
            }
        }
        if (needsVerification) {
            int length = source.deduplicators().get(deduplicator).signatureLongs(signature[0]);
            block[keyCount][row] =
                    (in.signatureOffset(deduplicator) << LENGTH_BITS) | Objects.checkIndex(length, 1 << LENGTH_BITS);
        }
    }

    private void flush(long[][] block, int rows, LongWriter out) throws IOException {
        for (long[] column : block) {
            out.write(column, rows * longsPerKey);
        }
    }

    private void checkDocumentCount(int file, long documentsRead) throws EOFException {
        long expected =
                source.fileRanges().start(file + 1) - source.fileRanges().start(file);
        if (documentsRead != expected) {
            throw new EOFException("the signatures of " + expected + " documents were expected in "
                    + source.files().apply(file) + ", there are " + documentsRead
                    + "; remove the folder to clean again");
        }
    }

    /** Reads one key column in document order. */
    void read(int key, Sink sink) throws IOException {
        long[] column = new long[(int) Math.min(documentsPerBlock, source.documentCount()) * longsPerKey];
        long[] record = new long[longsPerKey + 1];
        for (int slice = 0; slice < folders.size(); slice++) {
            long end = slices.start(slice + 1);
            try (LongFile in = new LongFile(folders.get(slice).resolve(FILE))) {
                for (long first = slices.start(slice); first < end; first += documentsPerBlock) {
                    int rows = (int) Math.min(documentsPerBlock, end - first);
                    in.read(position(slice, first, key), column, rows * longsPerKey);
                    for (int row = 0; row < rows; row++) {
                        for (int i = 0; i < longsPerKey; i++) {
                            record[i] = column[row * longsPerKey + i];
                        }
                        record[longsPerKey] = first + row;
                        sink.accept(record);
                    }
                }
            }
        }
    }

    /** Reads a full signature from its unit's file. Only for {@link MatchCriterion.Verified}. */
    long[] signature(long document, OpenFiles files) throws IOException {
        int slice = slices.indexOf(document);
        long[] packedLocation = new long[1];
        files.get(folders.get(slice).resolve(FILE)).read(position(slice, document, keyCount), packedLocation, 1);
        long[] signature = new long[(int) packedLocation[0] & ((1 << LENGTH_BITS) - 1)];
        files.get(source.files().apply(source.fileRanges().indexOf(document)))
                .read(packedLocation[0] >>> LENGTH_BITS, signature, signature.length);
        return signature;
    }

    private long position(int slice, long document, int column) {
        long row = (document - slices.start(slice)) % documentsPerBlock;
        long first = document - row;
        long rows = Math.min(documentsPerBlock, slices.start(slice + 1) - first);
        return ((first - slices.start(slice)) * columns + column * rows + row) * longsPerKey;
    }
}

package org.steelworks.data.pack;

import java.util.Objects;
import java.util.function.Consumer;

/** Counts a packing job's progress and reports it to the listener. Not thread-safe. */
final class PackProgressTracker {
    private final long bytesTotal;
    private final Consumer<PackProgress> listener;
    private long bytesDone;
    private long documents;
    private long tokens;
    private long blankLines;
    private long shards;

    private ConversionCounts conversion;

    /**
     * @param bytesDone the total size of the fully read files
     * @param conversion absent from the journals of earlier releases
     */
    record Counts(long bytesDone, long documents, long tokens, long blankLines, ConversionCounts conversion) {
        Counts {
            conversion = Objects.requireNonNullElse(conversion, ConversionCounts.NONE);
        }
    }

    /** Continues from earlier counts. */
    PackProgressTracker(long bytesTotal, Consumer<PackProgress> listener, Counts from, long shards) {
        this.bytesTotal = bytesTotal;
        this.listener = listener;
        this.bytesDone = from.bytesDone();
        this.documents = from.documents();
        this.tokens = from.tokens();
        this.blankLines = from.blankLines();
        this.conversion = from.conversion();
        this.shards = shards;
    }

    void addDocuments(int count, int tokenCount) {
        documents += count;
        tokens += tokenCount;
    }

    void addConversion(ConversionCounts counts) {
        conversion = conversion.plus(counts);
    }

    void blankLines(long count) {
        blankLines += count;
    }

    void addSealedShards(int count) {
        shards += count;
    }

    void report(InputFiles.Input file, long bytesOfFile) {
        long read = Math.min(bytesTotal, bytesDone + bytesOfFile);
        listener.accept(new PackProgress(file.name(), read, bytesTotal, documents, tokens, shards));
    }

    void fileDone(InputFiles.Input file) {
        bytesDone += file.bytes();
        report(file, 0);
    }

    Counts counts() {
        return new Counts(bytesDone, documents, tokens, blankLines, conversion);
    }
}

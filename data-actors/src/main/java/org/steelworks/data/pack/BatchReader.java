package org.steelworks.data.pack;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.core.io.OrderedTasks;
import org.steelworks.data.shard.foreign.InvalidTokens;

/**
 * Reads tokenized batches from a list of files, in order. A thread pool prefetches a bounded number of batches. Not
 * thread-safe.
 */
final class BatchReader implements Closeable {
    private final List<InputFiles.Input> files;
    private final InputPosition startPosition;
    private final RowEncoder encoder;
    private final OrderedTasks<BatchTasks> formatDetections;
    private final OrderedTasks<PackBatch> batches;
    private int nextToDetect;
    private int nextToReturn;
    private BatchTasks current;
    /** A prefetch error, which is thrown only after the earlier batches have been returned. */
    private IOException failure;

    BatchReader(List<InputFiles.Input> files, InputPosition startPosition, RowEncoder encoder, int parallelism) {
        this.files = files;
        this.startPosition = startPosition;
        this.encoder = encoder;
        this.formatDetections = new OrderedTasks<>("pack-detect", parallelism);
        this.batches = new OrderedTasks<>("pack-encode", parallelism);
        this.nextToDetect = startPosition.file();
        this.nextToReturn = startPosition.file();
    }

    boolean hasNext() {
        return nextToReturn < files.size();
    }

    PackBatch next() throws IOException {
        readAhead();
        if (batches.isEmpty()) {
            throw readError(failure);
        }
        try {
            PackBatch batch = batches.take();
            if (batch.boundary() == PackBatch.Boundary.FILE) {
                nextToReturn++;
            }
            return batch;
        } catch (IOException e) {
            throw readError(e);
        } catch (IllegalStateException e) {
            if (e.getCause() instanceof OutOfMemoryError cause) {
                throw readError(new HeapExhausted(cause));
            }
            throw e;
        }
    }

    private void readAhead() {
        try {
            while (failure == null && !batches.isFull() && (current != null || openNextFile())) {
                Callable<PackBatch> task = current.next();
                if (!current.hasNext()) {
                    current.close();
                    current = null;
                }
                batches.submit(task);
            }
        } catch (IOException e) {
            failure = e;
        } catch (OutOfMemoryError e) {
            failure = new HeapExhausted(e);
        }
    }

    private boolean openNextFile() throws IOException {
        while (nextToDetect < files.size() && !formatDetections.isFull()) {
            InputPosition start =
                    nextToDetect == startPosition.file() ? startPosition : InputPosition.startOf(nextToDetect);
            formatDetections.submit(() -> BatchTasks.of(files.get(start.file()), start, encoder));
            nextToDetect++;
        }
        current = formatDetections.isEmpty() ? null : formatDetections.take();
        return current != null;
    }

    private IOException readError(IOException e) {
        if (e instanceof InvalidTokens) {
            return e;
        }
        String problem = e instanceof HeapExhausted
                ? "the Java heap is too small for its documents, which are encoded whole; split the longest ones, or"
                        + " set a larger heap with STEEL_JVM_FLAGS=-XmxSIZE"
                : "cannot be read (" + e.getMessage() + "); repair or remove it";
        return new IOException(files.get(nextToReturn).path() + ": " + problem + ", then pack again", e);
    }

    private static final class HeapExhausted extends IOException {
        private static final long serialVersionUID = 1L;

        HeapExhausted(OutOfMemoryError cause) {
            super(cause);
        }
    }

    @Override
    public void close() throws IOException {
        formatDetections.close();
        batches.close();
        if (current != null) {
            current.close();
        }
    }
}

package org.steelworks.data.pack;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * Reads tokenized batches from a list of files, in order. A thread pool prefetches a bounded number of batches. Not
 * thread-safe.
 */
final class BatchReader implements Closeable {
    private final List<InputFiles.Input> files;
    private final InputPosition from;
    private final RowEncoder encoder;
    private final OrderedTasks<FileTasks> detected;
    private final OrderedTasks<PackBatch> batches;
    private int nextToDetect;
    private int nextToReturn;
    private FileTasks current;
    /** A prefetch error, which is thrown only after the earlier batches have been returned. */
    private IOException failure;

    BatchReader(List<InputFiles.Input> files, InputPosition from, RowEncoder encoder, int parallelism) {
        this.files = files;
        this.from = from;
        this.encoder = encoder;
        this.detected = new OrderedTasks<>("pack-detect", parallelism);
        this.batches = new OrderedTasks<>("pack-encode", parallelism);
        this.nextToDetect = from.file();
        this.nextToReturn = from.file();
    }

    boolean hasNext() {
        return nextToReturn < files.size();
    }

    PackBatch next() throws IOException {
        readAhead();
        if (batches.isEmpty()) {
            throw unreadable(failure);
        }
        try {
            PackBatch batch = batches.take();
            if (batch.boundary() == PackBatch.Boundary.FILE) {
                nextToReturn++;
            }
            return batch;
        } catch (IOException e) {
            throw unreadable(e);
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
        }
    }

    private boolean openNextFile() throws IOException {
        while (nextToDetect < files.size() && !detected.isFull()) {
            InputPosition start = nextToDetect == from.file() ? from : InputPosition.startOf(nextToDetect);
            detected.submit(() -> new FileTasks(files.get(start.file()), start, encoder));
            nextToDetect++;
        }
        current = detected.isEmpty() ? null : detected.take();
        return current != null;
    }

    private IOException unreadable(IOException e) {
        return new IOException(
                files.get(nextToReturn).path() + ": cannot be read (" + e.getMessage()
                        + "); repair or remove it, then pack again",
                e);
    }

    @Override
    public void close() throws IOException {
        detected.close();
        batches.close();
        if (current != null) {
            current.close();
        }
    }
}

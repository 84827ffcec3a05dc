package org.steelworks.data.pack;

import java.io.Closeable;
import java.io.IOException;
import java.util.concurrent.Callable;

/** Splits one input file into tasks that each produce a {@link PackBatch}. Not thread-safe. */
interface BatchTasks extends Closeable {
    boolean hasNext();

    /** Returns the next task. It stays valid after {@link #close}. */
    Callable<PackBatch> next() throws IOException;

    /** Prepares to read a file from a position, and leaves nothing open. */
    static BatchTasks of(InputFiles.Input file, InputPosition from, RowEncoder encoder) throws IOException {
        return file.array().isPresent()
                ? new TokenArrayTasks(
                        file.array().get(),
                        from,
                        encoder.marks(),
                        encoder.tokenizer().vocabularySize())
                : new FileTasks(file, from, encoder);
    }
}

package org.steelworks.data.finetune.example;

import java.nio.file.Path;

/** Receives progress while examples are encoded, on the calling thread. */
public interface RowsProgress {
    RowsProgress NONE = new RowsProgress() {};

    /** Called before a file is read. */
    default void onFileStart(Path file) {}

    /** Called after each row, whether valid or not. */
    default void onRowDone() {}
}

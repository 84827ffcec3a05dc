package org.steelworks.data.finetune.example;

import java.nio.file.Path;

/** Follows the encoding of examples, on the caller's thread. */
public interface RowsProgress {
    RowsProgress NONE = new RowsProgress() {};

    /** This file is read next. */
    default void opening(Path file) {}

    /** Another row is encoded or set aside. */
    default void rowDone() {}
}

package org.steelworks.data.pack;

/**
 * A position between two records, from which reading can resume.
 *
 * @param file the index among the process's files
 * @param offset the first byte of a range of lines, or 0 if the file can only be read from its start
 * @param lines the number of lines, or of a token file's documents, that begin before that byte
 * @param records the number of records between that byte and this position
 */
record InputPosition(int file, long offset, long lines, long records) {
    static InputPosition startOf(int file) {
        return new InputPosition(file, 0, 0, 0);
    }

    InputPosition plus(int recordCount) {
        return new InputPosition(file, offset, lines, records + recordCount);
    }

    /** Returns the position after a batch that starts at this position. */
    InputPosition after(PackBatch batch) {
        return switch (batch.boundary()) {
            case NONE -> plus(batch.rows().size());
            case RANGE -> new InputPosition(file, batch.endOffset(), lines + batch.lines(), 0);
            case FILE -> startOf(file + 1);
        };
    }
}

package org.steelworks.data.pack;

/**
 * A place between two records, from which reading can continue.
 *
 * @param file index among the files of a process
 * @param offset first byte of a range of lines; 0 in a file that can only be read from its start
 * @param lines before that byte
 * @param records between that byte and this place
 */
record InputPosition(int file, long offset, long lines, long records) {
    static InputPosition startOf(int file) {
        return new InputPosition(file, 0, 0, 0);
    }

    InputPosition plus(int more) {
        return new InputPosition(file, offset, lines, records + more);
    }

    /** The end of a batch that starts here. */
    InputPosition after(PackBatch batch) {
        return switch (batch.boundary()) {
            case NONE -> plus(batch.rows().size());
            case RANGE -> new InputPosition(file, batch.end(), lines + batch.lines(), 0);
            case FILE -> startOf(file + 1);
        };
    }
}

package org.steelworks.data.read.record;

import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The records of a raw file, or of a part of one, in order and within bounded memory. Not thread-safe. */
public interface RecordSource extends Closeable {
    /**
     * Returns the next record, or null at the end. Invalid content yields a record with a {@link RawLine#problem()}.
     *
     * @throws IOException only for I/O errors
     */
    RawLine next() throws IOException;

    /** The number of lines, elements or rows read so far, including blank ones. Record numbers use the same unit. */
    long lines();

    /** The number of blank lines skipped so far. */
    long blankLines();

    /** Describes other content skipped so far, such as title rows or sheets. Also valid after closing. */
    default List<String> notes() {
        return List.of();
    }

    /** Describes a record's location if its number alone is not enough. Also valid after closing. */
    default Optional<String> location(long number) {
        return Optional.empty();
    }

    /** Valid once the first record has been read, and also after closing. */
    default DeclaredColumns declaredColumns() {
        return DeclaredColumns.NONE;
    }
}

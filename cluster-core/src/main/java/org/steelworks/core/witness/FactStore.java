package org.steelworks.core.witness;

import java.io.IOException;
import java.util.NavigableMap;
import java.util.Optional;

/** The storage of a {@link Witness}. Its methods block. */
public interface FactStore {
    /** Returns the version of each stored fact, including those that another process has written. */
    NavigableMap<String, Long> versions() throws IOException;

    /** Returns empty if the fact is missing or damaged. A damaged fact is forgotten. */
    Optional<Fact> read(String key) throws IOException;

    /** Returns the stored version of a fact, or 0. */
    long version(String key) throws IOException;

    /** Replaces a fact durably. */
    void write(Fact fact) throws IOException;
}

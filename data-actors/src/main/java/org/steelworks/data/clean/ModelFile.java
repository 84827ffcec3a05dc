package org.steelworks.data.clean;

import java.util.Optional;

/** A model file used by operators, which can change on disk while they run. Thread-safe. Methods may block on I/O. */
public interface ModelFile {
    String path();

    /**
     * Describes in a sentence how the file has changed since it was loaded, or returns empty if it has not. The content
     * is read only if the metadata suggests a change. Replacing the file with an identical copy is not a change.
     */
    Optional<String> detectChange();

    /** Like {@link #detectChange}, but always reads the whole file. */
    Optional<String> detectContentChange();
}

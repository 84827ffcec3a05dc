package org.steelworks.data.read.record;

import java.io.IOException;

/**
 * Thrown if a file's content is corrupt, so retrying cannot help. The rest of the file is unreadable unless
 * {@link #resumes()} is true.
 */
public final class DamagedInput extends IOException {
    private static final long serialVersionUID = 1L;

    private final boolean resumes;

    public DamagedInput(String message) {
        this(message, false);
    }

    public DamagedInput(String message, boolean resumes) {
        super(message);
        this.resumes = resumes;
    }

    /** Whether the stream continues at the beginning of a later line. */
    public boolean resumes() {
        return resumes;
    }
}

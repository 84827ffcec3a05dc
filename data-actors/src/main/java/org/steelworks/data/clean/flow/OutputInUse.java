package org.steelworks.data.clean.flow;

import java.nio.file.Path;

/** Another preprocessing job holds the lock on the output folder. */
public final class OutputInUse extends PrepareFailure {
    private static final long serialVersionUID = 1L;

    public OutputInUse(Path out, Exception cause) {
        super(
                "another preprocessing job writes to " + out + "; wait for it to finish, or give another output folder",
                cause);
    }
}

package org.steelworks.data.read.record;

import java.io.IOException;

/** The content of a compressed file is at fault: nothing behind this point can be read, and trying again is no use. */
public final class DamagedInput extends IOException {
    private static final long serialVersionUID = 1L;

    public DamagedInput(String message) {
        super(message);
    }
}

package org.steelworks.gpu.tensor;

import java.io.Serial;

/** Thrown if this machine has no device that can do the work. The message gives the cause and remedy. */
public class DeviceMissingException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    public DeviceMissingException(String message) {
        super(message);
    }
}

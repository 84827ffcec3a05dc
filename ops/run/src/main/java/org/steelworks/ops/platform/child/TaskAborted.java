package org.steelworks.ops.platform.child;

import java.io.IOException;

/** A task exhausted its memory or stack, its result was too large, or its process died. The message names its activity. */
public final class TaskAborted extends IOException {
    private static final long serialVersionUID = 1;

    TaskAborted(String message) {
        super(message);
    }
}

package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import org.steelworks.core.s3.S3Url;

/** Thrown if this run may not write to the mirror. Retrying does not help. */
public final class MirrorConflict extends IOException {
    private static final long serialVersionUID = 1L;

    MirrorConflict(S3Url mirror, String reason) {
        super("checkpoint.mirror " + mirror + " " + reason);
    }
}

package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import org.steelworks.core.s3.S3Url;

/** Thrown if this run may not write to the mirror. Retrying does not help. */
public class MirrorConflict extends IOException {
    private static final long serialVersionUID = 1L;

    /** The run was restored from another token's mirror. It may train, but is not mirrored. */
    static final class RestoreOnly extends MirrorConflict {
        private static final long serialVersionUID = 1L;

        RestoreOnly(S3Url mirror, String reason) {
            super(mirror, reason);
        }
    }

    MirrorConflict(S3Url mirror, String reason) {
        super("checkpoint.mirror " + mirror + " " + reason);
    }
}

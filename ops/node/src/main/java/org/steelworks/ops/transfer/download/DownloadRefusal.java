package org.steelworks.ops.transfer.download;

import org.steelworks.ops.transfer.download.DownloadProtocol.Cause;
import org.steelworks.ops.transfer.download.DownloadProtocol.Refused;

/** A job's files cannot be downloaded. */
final class DownloadRefusal extends RuntimeException {
    private final Cause kind;
    private final String hint;

    DownloadRefusal(Cause kind, String reason, String hint) {
        super(reason);
        this.kind = kind;
        this.hint = hint;
    }

    Refused answer() {
        return new Refused(kind, getMessage(), hint);
    }
}

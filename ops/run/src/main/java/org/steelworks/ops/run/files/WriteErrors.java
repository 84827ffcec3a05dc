package org.steelworks.ops.run.files;

import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.RunStorage.Host;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * Tells the coordinator why the run's folder refuses writes, and when it accepts them again. It reports only changes.
 * Confined to the {@link RunIoThread}.
 */
final class WriteErrors {
    private final RunFolder folder;
    private final RecordFiles files;
    private final ReplyRequests replies;
    private final AuditFile audits;
    private volatile @Nullable Host host;
    private Reason reported = Reason.NONE;
    /** Why a chapter or a data change cannot be written, or an empty reason. */
    private Reason spaceError = Reason.NONE;

    WriteErrors(RunFolder folder, RecordFiles files, ReplyRequests replies, AuditFile audits) {
        this.folder = folder;
        this.files = files;
        this.replies = replies;
        this.audits = audits;
    }

    /** Thread-safe. An earlier error is part of the next report. */
    void reportTo(Host coordinator) {
        host = coordinator;
    }

    void report() {
        Reason error = Stream.of(files.writeError(), replies.writeError(), spaceError)
                .filter(reason -> !reason.isEmpty())
                .findFirst()
                .orElse(Reason.NONE);
        if (host != null && !error.equals(reported)) {
            reported = error;
            host.onStorageBlocked(reported);
        }
    }

    /** Tests whether a chapter or a data change can be written, and reports the result. */
    boolean hasSpace() throws IOException {
        files.requireOwner();
        try {
            audits.write();
            SpaceProbe.check(folder.dir());
            spaceError = Reason.NONE;
        } catch (IOException e) {
            spaceError = ReasonCode.FILES_REFUSED.of(e.getMessage());
        }
        report();
        return spaceError.isEmpty();
    }
}

package org.steelworks.ops.transfer.upload;

import java.io.IOException;
import java.nio.file.Files;
import org.steelworks.ops.platform.machine.ByteSize;
import org.steelworks.ops.transfer.upload.UploadRefused.Reason;

/** Keeps uploads from filling the disk, which the journal and checkpoints need too. */
record FreeSpace(UploadSettings settings) {
    private static final String HINT = "Remove uploads with steel uploads rm, or ask an administrator to free space";

    /** Throws unless {@code bytes} more bytes fit on the disk. */
    void require(long bytes) throws IOException {
        long free = Files.getFileStore(settings.dir()).getUsableSpace();
        if (bytes > 0 && free - bytes < settings.minFree()) {
            throw new UploadRefused(
                    Reason.DISK_FULL,
                    "the upload needs " + ByteSize.format(bytes) + ", the cluster's disk has " + ByteSize.format(free)
                            + " free, and steel.uploads.min-free reserves " + ByteSize.format(settings.minFree()),
                    HINT);
        }
    }

    /** Converts an I/O error during an upload to a {@code DISK_FULL} rejection, unless it already is a rejection. */
    static UploadRefused toRejection(IOException e) {
        return e instanceof UploadRefused refused
                ? refused
                : new UploadRefused(Reason.DISK_FULL, "the cluster cannot store the upload: " + e, HINT);
    }
}

package org.steelworks.ops.transfer.upload;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.ops.run.identity.UploadId;

/**
 * The progress of an upload.
 *
 * @param path its folder, which exists once nothing is missing
 * @param busy whether the sender must wait for other transfers
 */
public record UploadState(UploadId upload, Path path, boolean busy, List<Missing> missing) {
    /** A file whose bytes from {@code offset} on must still be sent. */
    public record Missing(UploadManifest.Entry file, long offset) {}
}

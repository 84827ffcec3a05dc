package org.steelworks.ops.transfer.upload;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.ops.run.files.UploadId;

/**
 * How far an upload is.
 *
 * @param path its folder, which exists once nothing is missing
 * @param busy whether the sender must wait, because other transfers are under way
 */
public record UploadState(UploadId upload, Path path, boolean busy, List<Missing> missing) {
    /** A content that must be sent from {@code offset} on. */
    public record Missing(UploadManifest.Entry file, long offset) {}
}

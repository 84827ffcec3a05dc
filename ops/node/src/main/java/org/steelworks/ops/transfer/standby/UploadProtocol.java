package org.steelworks.ops.transfer.standby;

import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.ops.run.identity.UploadId;

/** Messages between control nodes, each of which keeps a copy of every upload. */
public final class UploadProtocol {
    private UploadProtocol() {}

    /** A message to an {@link UploadHost}. */
    public sealed interface ToHost extends StandbyProtocol.Message {}

    /**
     * Asks the host to copy an upload from another node, unless it already has the upload or is copying it. The reply
     * is immediate and reports the current status.
     */
    public record Fetch(UploadId upload, ActorRef<ToHost> from, ActorRef<Fetched> replyTo) implements ToHost {}

    /**
     * The status of a copy.
     *
     * @param failure the error message of the last attempt, or empty if it did not fail
     */
    public record Fetched(boolean done, String failure) implements StandbyProtocol.Message {}

    /**
     * Reads a chunk of a file in a complete upload, starting at {@code from}. The reply is empty at the end of the
     * file.
     *
     * @param path the file's path, or empty for the manifest
     */
    public record Read(UploadId upload, String path, long from, ActorRef<StandbyProtocol.Piece> replyTo)
            implements ToHost {}

    /** Remove the copy of an upload. */
    public record Remove(UploadId upload) implements ToHost {}
}

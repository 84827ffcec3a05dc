package org.steelworks.ops.transfer.standby;

import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.ops.run.files.UploadId;

/** Messages between control nodes, each of which keeps a copy of every upload. */
public final class UploadProtocol {
    private UploadProtocol() {}

    /** To an {@link UploadHost}. */
    public sealed interface ToHost extends StandbyProtocol.Message {}

    /** Copy this upload from another node, unless that is done or under way. Answered at once. */
    public record Fetch(UploadId upload, ActorRef<ToHost> from, ActorRef<Fetched> replyTo) implements ToHost {}

    /** @param failure why the last attempt failed; empty if it did not */
    public record Fetched(boolean done, String failure) implements StandbyProtocol.Message {}

    /**
     * The next bytes of a file of a complete upload; none at its end.
     *
     * @param path empty for the manifest
     */
    public record Read(UploadId upload, String path, long from, ActorRef<StandbyProtocol.Piece> replyTo)
            implements ToHost {}

    /** Remove the copy of an upload. */
    public record Remove(UploadId upload) implements ToHost {}
}

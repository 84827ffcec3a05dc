package org.steelworks.ops.transfer.copy;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.stream.SourceRef;
import org.apache.pekko.util.ByteString;
import org.steelworks.core.id.RunId;

/**
 * Between the node that coordinates a run, which has its files, and nodes with workers of it. Small messages; bytes travel in
 * streams that the receiver paces. Whoever gets no answer asks again.
 */
public final class CopyProtocol {
    private CopyProtocol() {}

    /** What goes between nodes; bound to Jackson CBOR. */
    public interface Message {}

    /** Folders of a run. */
    public enum Place {
        /** Its published checkpoints. */
        CHECKPOINTS,
        /** The model that it begins with. */
        INIT
    }

    /** To the node that has the files. */
    public sealed interface ToHost extends Message {}

    /**
     * Which files are there.
     *
     * @param folder within the place; empty: the place itself
     */
    public record ListFiles(Place place, String folder, ActorRef<Listed> replyTo) implements ToHost {}

    /** Send {@code length} bytes of a file from {@code offset} on, or as many as it has. */
    public record Read(Place place, String file, long offset, long length, ActorRef<Content> replyTo)
            implements ToHost {}

    /**
     * Keep a file as a member's part of a checkpoint that is being written.
     *
     * @param file within the folder of checkpoints
     */
    public record Store(String file, long bytes, SourceRef<ByteString> content, ActorRef<Stored> replyTo)
            implements ToHost {}

    /** @param failure why there is no list, or empty */
    public record Listed(List<String> files, String failure) implements Message {}

    /**
     * The requested bytes of a file.
     *
     * @param content null where it cannot be read
     * @param failure why, or empty
     */
    public record Content(long bytes, SourceRef<ByteString> content, String failure) implements Message {}

    /** @param failure why the file is not on disk, or empty */
    public record Stored(String failure) implements Message {}

    /** Who has the files of a run. */
    public static ServiceKey<ToHost> key(RunId run) {
        return ServiceKey.create(ToHost.class, "files-of-" + run);
    }
}

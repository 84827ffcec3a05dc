package org.steelworks.ops.transfer.copy;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.stream.SourceRef;
import org.apache.pekko.util.ByteString;
import org.steelworks.core.id.RunId;

/**
 * File transfer between the node that coordinates a run and stores its files (the host) and the nodes that run its
 * workers. Messages are small, and file contents travel in backpressured streams. Senders retry unanswered requests.
 */
public final class CopyProtocol {
    private CopyProtocol() {}

    /** A message between nodes, serialized with Jackson CBOR. */
    public interface Message {}

    /** The run folders that can be accessed. */
    public enum Place {
        /** The published checkpoints. */
        CHECKPOINTS,
        /** The initial model. */
        INIT,
        /** The teachers, each in its {@link #teacherFolder}. A fork may replay steps with earlier ones. */
        TEACHERS
    }

    /** A request to the node that stores the files. */
    public sealed interface ToHost extends Message {}

    /**
     * Lists the files in a folder.
     *
     * @param folder relative to {@code place}, or empty for its root
     */
    public record ListFiles(Place place, String folder, ActorRef<Listed> replyTo) implements ToHost {}

    /** Requests up to {@code length} bytes of a file, starting at {@code offset}. */
    public record Read(Place place, String file, long offset, long length, ActorRef<Content> replyTo)
            implements ToHost {}

    /**
     * Uploads a member's part of a checkpoint that is being written.
     *
     * @param file relative to the checkpoint folder
     */
    public record Store(String file, long bytes, SourceRef<ByteString> content, ActorRef<Stored> replyTo)
            implements ToHost {}

    /** @param failure the error message, or empty on success */
    public record Listed(List<String> files, String failure) implements Message {}

    /**
     * The requested bytes of a file.
     *
     * @param content null if the file cannot be read
     * @param failure the error message, or empty on success
     */
    public record Content(long bytes, SourceRef<ByteString> content, String failure) implements Message {}

    /** @param failure the error message, or empty if the file is on disk */
    public record Stored(String failure) implements Message {}

    /** Returns the folder in {@link Place#TEACHERS} of the teacher that has this path on the host. */
    static String teacherFolder(String source) {
        return "teacher-" + UUID.nameUUIDFromBytes(source.getBytes(StandardCharsets.UTF_8));
    }

    /** The receptionist key of a run's file host. */
    public static ServiceKey<ToHost> key(RunId run) {
        return ServiceKey.create(ToHost.class, "files-of-" + run);
    }
}

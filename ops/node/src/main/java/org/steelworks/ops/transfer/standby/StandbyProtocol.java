package org.steelworks.ops.transfer.standby;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Messages between the control node that runs the jobs and the standby nodes that replicate their folders. Replication
 * is pull-based: a standby requests one piece at a time, and waits only for replies.
 */
public final class StandbyProtocol {
    private StandbyProtocol() {}

    /** A message between nodes, serialized with Jackson CBOR. */
    public interface Message {}

    /** A message to a node that serves its jobs folder. */
    public sealed interface ToHost extends Message {}

    /** Lists the runs that are being written, or were recently. */
    public record ListActive(ActorRef<Active> replyTo) implements ToHost {}

    /** Lists one page of the runs whose names sort after {@code after}. */
    public record ListRuns(String after, ActorRef<Runs> replyTo) implements ToHost {}

    /**
     * Lists one page of a run's files whose names sort after {@code after}.
     *
     * @param within true for the files in subfolders, false for the top-level files
     */
    public record ListFiles(String run, boolean within, String after, ActorRef<Listing> replyTo) implements ToHost {}

    /**
     * Reads one piece of a file, starting at {@code from}.
     *
     * @param before the digest of the preceding bytes in the requester's copy
     */
    public record Read(String file, long from, String before, ActorRef<Piece> replyTo) implements ToHost {}

    /**
     * Acknowledges that a node has copied a run.
     *
     * @param change the copied version (see {@link Change}), or -1 if copying failed and writers should not wait for
     *     this node
     * @param within true for the subfolders, false for the top-level files
     */
    public record Copied(String node, String run, long change, boolean within) implements ToHost {}

    /** A run, and the version number of the last change that a writer may wait for. */
    public record Change(String run, long change) {}

    /** @param failure the error message, or empty on success */
    public record Active(List<Change> runs, String failure) implements Message {}

    /** @param failure the error message, or empty on success */
    public record Runs(List<String> runs, String failure) implements Message {}

    /** A file's metadata. Its name is relative to the run folder. */
    public record FileFacts(String name, long bytes, long modifiedMs) {}

    /** @param failure the error message, or empty on success */
    public record Listing(List<FileFacts> files, String failure) implements Message {}

    /**
     * A piece of a file, which is empty at the end of the file.
     *
     * @param other whether the preceding bytes differ from the requester's
     * @param failure the error message, or empty on success
     */
    public record Piece(byte[] bytes, boolean other, String failure) implements Message {}

    /** The receptionist key of the nodes that serve their jobs folders. */
    public static final ServiceKey<ToHost> HOSTS = ServiceKey.create(ToHost.class, "folders-of-jobs");
}

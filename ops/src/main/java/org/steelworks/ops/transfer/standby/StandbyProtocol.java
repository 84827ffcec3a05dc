package org.steelworks.ops.transfer.standby;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Between the control node that runs the jobs and others, which keep copies of their folders. Whoever copies asks, piece by
 * piece; an answer is the only thing that is ever waited for.
 */
public final class StandbyProtocol {
    private StandbyProtocol() {}

    /** What goes between nodes; bound to Jackson CBOR. */
    public interface Message {}

    /** To a node that has folders of jobs. */
    public sealed interface ToHost extends Message {}

    /** Which runs are written to now, or were a short while ago. */
    public record ListActive(ActorRef<Active> replyTo) implements ToHost {}

    /** The runs whose names come behind {@code after}, as many as fit into an answer. */
    public record ListRuns(String after, ActorRef<Runs> replyTo) implements ToHost {}

    /**
     * The files of a run whose names come behind {@code after}, as many as fit into an answer.
     *
     * @param within those in folders within the run's, instead of those that lie in it
     */
    public record ListFiles(String run, boolean within, String after, ActorRef<Listing> replyTo) implements ToHost {}

    /**
     * The bytes of a file from {@code from} on, as many as fit into an answer.
     *
     * @param before digest of those before, as the one who asks has them
     */
    public record Read(String file, long from, String before, ActorRef<Piece> replyTo) implements ToHost {}

    /**
     * A node has copied a run.
     *
     * @param change as which the files were, see {@link Change}; -1: it cannot, and is not to be waited for
     * @param within whether that is said of folders within the run's
     */
    public record Copied(String node, String run, long change, boolean within) implements ToHost {}

    /** A run, and the number of the last change that somebody may wait for. */
    public record Change(String run, long change) {}

    /** @param failure why there is no list, or empty */
    public record Active(List<Change> runs, String failure) implements Message {}

    /** @param failure why there is no list, or empty */
    public record Runs(List<String> runs, String failure) implements Message {}

    /** A file by its name within the run's folder. */
    public record FileFacts(String name, long bytes, long modifiedMs) {}

    /** @param failure why there is no list, or empty */
    public record Listing(List<FileFacts> files, String failure) implements Message {}

    /**
     * Bytes of a file, none at its end.
     *
     * @param other whether what is before them is not what the one who asked has
     * @param failure why there are none, or empty
     */
    public record Piece(byte[] bytes, boolean other, String failure) implements Message {}

    /** Control nodes that have folders of jobs. */
    public static final ServiceKey<ToHost> HOSTS = ServiceKey.create(ToHost.class, "folders-of-jobs");
}

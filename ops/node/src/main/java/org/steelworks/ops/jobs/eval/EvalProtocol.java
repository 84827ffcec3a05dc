package org.steelworks.ops.jobs.eval;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Messages between an evaluation job and the nodes that run its processes. Messages may be lost, so the job resends its
 * assignments and ignores duplicate results.
 */
public final class EvalProtocol {
    /** The receptionist key of the evaluation hosts. */
    public static final ServiceKey<Order> KEY = ServiceKey.create(Order.class, "evaluation-hosts");

    private EvalProtocol() {}

    /** A message between nodes, serialized with Jackson CBOR. */
    public interface Message {}

    /**
     * Assigns samples to the named process, and starts it if necessary. The process is killed when {@code replyTo}
     * stops.
     *
     * @param recipe the resolved recipe text, a {@link ReferenceWork} or a {@link ReportWork}; empty if the process has already started
     * @param task the task of the samples, or empty if none are assigned yet
     * @param from the first sample that the job still needs
     * @param to the end of the slice, exclusive
     * @param confined whether a new process starts without the node's access tokens
     * @param exclusive whether the process needs a device on which no run trains
     * @param slots the node's slots that a new process may use, or empty for all
     */
    public record Order(
            String process,
            String recipe,
            String task,
            long from,
            long to,
            ActorRef<Report> replyTo,
            boolean confined,
            boolean exclusive,
            List<Integer> slots)
            implements Message {}

    /** A host's report about a process. */
    public sealed interface Report extends Message {
        String process();
    }

    /** The process has loaded the model. {@code about} is an {@link EvalMetadata} as JSON. */
    public record Ready(String process, String about) implements Report {}

    /** The result of one sample of the current assignment. {@code line} is its line in the samples file. */
    public record Answered(String process, long sample, String line) implements Report {}

    /** The process has exited or could not start. */
    public record Ended(String process, Why why, String reason) implements Report {}

    /** The reason that a process exited or could not start. */
    public enum Why {
        /** The node has no free slot. */
        BUSY,
        /** The model or data cannot be used on that node. */
        UNFIT,
        /** The process was killed or crashed. */
        LOST
    }
}

package org.steelworks.ops.jobs.eval;

import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * Between an evaluation's job and the nodes that have processes for it. Whatever gets lost is made good by the job: it
 * repeats its orders, and answers that it has already change nothing.
 */
public final class EvalProtocol {
    /** Who has such processes. */
    public static final ServiceKey<Order> KEY = ServiceKey.create(Order.class, "evaluation-hosts");

    private EvalProtocol() {}

    /** What goes between nodes; bound to Jackson CBOR. */
    public interface Message {}

    /**
     * Have a process answer these samples; start it where there is none of that name. It lives as long as {@code replyTo}.
     *
     * @param recipe resolved text, or a {@link ReferenceWork}; empty where the process is known to be there
     * @param task whose samples; empty: none yet
     * @param from first sample that the job does not have
     * @param to end of the slice, exclusive
     * @param confined whether a new process starts without the node's tokens
     */
    public record Order(
            String process, String recipe, String task, long from, long to, ActorRef<Report> replyTo, boolean confined)
            implements Message {}

    /** What is told of a process. */
    public sealed interface Report extends Message {
        String process();
    }

    /** It has loaded the model; {@code about} is an {@link EvalAbout} as JSON. */
    public record Ready(String process, String about) implements Report {}

    /** A sample of its present order; {@code line} is that of the samples file. */
    public record Answered(String process, long sample, String line) implements Report {}

    /** It has ended, or never began. */
    public record Ended(String process, Why why, String reason) implements Report {}

    /** Why there is no such process. */
    public enum Why {
        /** The node has as many as it takes. */
        BUSY,
        /** Model or data cannot be used there. */
        UNFIT,
        /** It was killed or crashed. */
        LOST
    }
}

package org.steelworks.gpu.worker;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Whether the data plane between this member and the machine that feeds its run works at all. A firewall may let the control
 * link through and nothing else: the member would be taken in, complained about and started again for ever. The feed is asked
 * whether it lives by others, so its silence here is the network's. A member whose links worked once is left to overdue steps:
 * it has state. Streams that are missing for lack of shared memory always count. Knows no clock and no network; one thread.
 */
final class LinkWatch {
    /** A stream is open within a fraction of a second; on an overloaded machine more than 15 s were seen. */
    static final long WITHIN_NS = 30_000_000_000L;
    /** The same where the generation ends: that may be for want of the member's frames, and its process is about to be ended then. */
    static final long WITHIN_AT_STOP_NS = 3_000_000_000L;
    /** Longer pauses between two looks are this process's own, in which nothing could arrive. */
    private static final long LONGEST_LOOK_NS = 100_000_000L;

    private final Endpoint own;
    private Endpoint feed;
    private String shortage = "";
    private boolean worked;
    private boolean arrives;
    private boolean stopped;
    private long waitedNs;
    private long lookedNs;

    LinkWatch(Endpoint own) {
        this.own = own;
    }

    /** A generation begins. */
    void enter(Endpoint feedAt, long nowNs) {
        if (!feedAt.equals(feed)) {
            feed = feedAt;
            waitedNs = 0;
        }
        lookedNs = nowNs;
        stopped = false;
    }

    /**
     * Takes in how the links are now.
     *
     * @param reached whether another machine's stream is open to here
     * @param feedReads whether the feed reads this member's stream
     * @param full why this machine has no memory for a stream that is missing, or empty
     */
    void look(boolean reached, boolean feedReads, String full, long nowNs) {
        boolean needsNone = feed == null || feed.machine().equals(own.machine());
        arrives = reached;
        worked |= reached && feedReads;
        shortage = full;
        waitedNs = full.isEmpty() && (needsNone || worked) ? 0 : waitedNs + Math.min(nowNs - lookedNs, LONGEST_LOOK_NS);
        lookedNs = nowNs;
    }

    /** Why the member cannot take part, after so long without a link that it needs; empty while it may. Said once for each such time. */
    Reason refusal() {
        if (waitedNs < WITHIN_NS) {
            return Reason.NONE;
        }
        waitedNs = 0;
        return blocked();
    }

    /**
     * The generation ends. Gives what may be wrong, or nothing, once for each generation. The coordinator knows whether somebody held
     * the run up, and passes over it otherwise: so the wait goes on.
     */
    Reason stop() {
        boolean first = !stopped;
        stopped = true;
        return first && waitedNs >= WITHIN_AT_STOP_NS ? blocked() : Reason.NONE;
    }

    private Reason blocked() {
        if (!shortage.isEmpty()) {
            return Reason.plain(shortage);
        }
        return arrives ? blocked(feed, own) : blocked(own, feed);
    }

    private static Reason blocked(Endpoint to, Endpoint from) {
        return ReasonCode.PORT_BLOCKED.of(port(to), host(to), host(from));
    }

    static Reason withoutTcp(Endpoint to, Endpoint from, String why) {
        return ReasonCode.TCP_BLOCKED.of(port(to), host(to), host(from), why);
    }

    private static String port(Endpoint endpoint) {
        return endpoint.udp().substring(endpoint.udp().lastIndexOf(':') + 1);
    }

    private static String host(Endpoint endpoint) {
        return endpoint.udp().isEmpty()
                ? endpoint.machine()
                : endpoint.udp().substring(0, endpoint.udp().lastIndexOf(':'));
    }
}

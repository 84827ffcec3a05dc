package org.steelworks.gpu.worker;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Detects a blocked data plane between this member and the run's feed. If a firewall allows only the control link, the
 * member would otherwise be admitted, reported and restarted forever.
 *
 * <p>The feed's liveness is checked elsewhere, so silence here indicates a network problem. Once the links have worked,
 * the member holds state and the step timeouts handle it instead. Streams that are missing for lack of shared memory
 * are always reported.
 *
 * <p>This class uses no clock or network itself. Not thread-safe.
 */
final class LinkWatch {
    /**
     * The timeout for opening a stream. It normally takes under a second, but over 15 s has been seen on an overloaded
     * machine.
     */
    static final long WITHIN_NS = 30_000_000_000L;
    /**
     * The shorter timeout when a generation stops. This member's missing frames may be the cause, and its process is
     * then about to be killed.
     */
    static final long WITHIN_AT_STOP_NS = 3_000_000_000L;
    /** A longer gap between two updates is a pause of this process, during which nothing could arrive. */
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

    /** Called when a generation begins. */
    void enter(Endpoint feedAt, long nowNs) {
        if (!feedAt.equals(feed)) {
            feed = feedAt;
            waitedNs = 0;
        }
        lookedNs = nowNs;
        stopped = false;
    }

    /**
     * Records the current link state.
     *
     * @param reached whether another machine's stream to this member is open
     * @param feedReads whether the feed reads this member's stream
     * @param full a description of the memory shortage that prevents a stream, or empty
     */
    void look(boolean reached, boolean feedReads, String full, long nowNs) {
        boolean needsNone = feed == null || feed.machine().equals(own.machine());
        arrives = reached;
        worked |= reached && feedReads;
        shortage = full;
        waitedNs = full.isEmpty() && (needsNone || worked) ? 0 : waitedNs + Math.min(nowNs - lookedNs, LONGEST_LOOK_NS);
        lookedNs = nowNs;
    }

    /**
     * Returns the reason if a required link has timed out, otherwise {@link Reason#NONE}. It is reported once per
     * timeout period.
     */
    Reason refusal() {
        if (waitedNs < WITHIN_NS) {
            return Reason.NONE;
        }
        waitedNs = 0;
        return blocked();
    }

    /**
     * Called when the generation stops. Returns a suspected link problem, at most once per generation. The coordinator
     * ignores it unless the run was stalled, so the timer keeps running.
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

package org.steelworks.gpu.worker;

import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Detects a blocked data plane between this member and the run's feed, the node that serves training data. Without this
 * check, a member whose firewall allows only the control link would be admitted, reported and restarted forever.
 *
 * <p>The feed's liveness is checked elsewhere, so a missing connection indicates a network problem. Once the links have
 * worked, the step timeouts detect failures instead. A stream that cannot be opened for lack of shared memory is always
 * reported, and so is a blocked port of this machine's router.
 *
 * <p>This class uses no clock or network itself. Not thread-safe.
 */
final class LinkMonitor {
    /**
     * The timeout for opening a stream. It normally takes under a second, but over 15 s has been seen on an overloaded
     * machine.
     */
    static final long TIMEOUT_NS = 30_000_000_000L;
    /**
     * The shorter timeout when a generation stops. This member's missing frames may be the cause, and its process is
     * then about to be killed.
     */
    static final long STOP_TIMEOUT_NS = 3_000_000_000L;
    /**
     * Caps the time counted per update. A longer gap means that this process was paused and could not receive anything.
     */
    private static final long MAX_UPDATE_GAP_NS = 100_000_000L;

    private final Endpoint local;
    private Endpoint feed;
    private String shortage = "";
    private String unansweredRouter = "";
    private boolean everConnected;
    private boolean inboundOpen;
    private boolean stopped;
    private long waitedNs;
    private long lastUpdateNs;

    LinkMonitor(Endpoint local) {
        this.local = local;
    }

    /** Called when a generation begins. */
    void enter(Endpoint feedEndpoint, long nowNs) {
        if (!feedEndpoint.equals(feed)) {
            feed = feedEndpoint;
            waitedNs = 0;
        }
        lastUpdateNs = nowNs;
        stopped = false;
    }

    /**
     * Records {@link org.steelworks.core.aeron.DataPlane#unansweredRouter} for the next update. On the feed's machine
     * it is ignored, because the router has the feed's port, and the other machines report that.
     */
    void setUnansweredRouter(String address) {
        unansweredRouter = address;
    }

    /**
     * Records the current link state.
     *
     * @param inboundConnected whether another machine's stream to this member is open
     * @param outboundConnected whether the feed reads this member's stream
     * @param memoryShortage a description of the memory shortage that prevents a stream, or empty
     */
    void update(boolean inboundConnected, boolean outboundConnected, String memoryShortage, long nowNs) {
        boolean needsNoNetwork = feed == null || feed.machine().equals(local.machine());
        inboundOpen = inboundConnected;
        everConnected |= inboundConnected && outboundConnected;
        shortage = memoryShortage;
        waitedNs = memoryShortage.isEmpty() && (needsNoNetwork || (everConnected && unansweredRouter.isEmpty()))
                ? 0
                : waitedNs + Math.min(nowNs - lastUpdateNs, MAX_UPDATE_GAP_NS);
        lastUpdateNs = nowNs;
    }

    /**
     * Returns the reason if a required link has timed out, otherwise {@link Reason#NONE}. It is reported once per
     * timeout period.
     */
    Reason checkTimeout() {
        if (waitedNs < TIMEOUT_NS) {
            return Reason.NONE;
        }
        waitedNs = 0;
        return blockedReason();
    }

    /**
     * Called when the generation stops. Returns a suspected link problem, at most once per generation. The coordinator
     * ignores it unless the run was stalled, so the timer keeps running.
     */
    Reason stop() {
        boolean first = !stopped;
        stopped = true;
        return first && waitedNs >= STOP_TIMEOUT_NS ? blockedReason() : Reason.NONE;
    }

    private Reason blockedReason() {
        if (!shortage.isEmpty()) {
            return Reason.plain(shortage);
        }
        if (everConnected && !unansweredRouter.isEmpty()) {
            return ReasonCode.PORT_BLOCKED.of(port(local.router()), host(local), host(unansweredRouter));
        }
        return inboundOpen ? blockedReason(feed, local) : blockedReason(local, feed);
    }

    private static Reason blockedReason(Endpoint to, Endpoint from) {
        return ReasonCode.PORT_BLOCKED.of(port(to), host(to), host(from));
    }

    static Reason tcpBlockedReason(Endpoint to, Endpoint from, String cause) {
        return ReasonCode.TCP_BLOCKED.of(port(to), host(to), host(from), cause);
    }

    private static String port(Endpoint endpoint) {
        return port(endpoint.udp());
    }

    private static String port(String address) {
        return address.substring(address.lastIndexOf(':') + 1);
    }

    private static String host(String address) {
        return address.substring(0, address.lastIndexOf(':'));
    }

    private static String host(Endpoint endpoint) {
        return endpoint.udp().isEmpty() ? endpoint.machine() : host(endpoint.udp());
    }
}

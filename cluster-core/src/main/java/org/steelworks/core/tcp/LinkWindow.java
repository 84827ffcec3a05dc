package org.steelworks.core.tcp;

/**
 * Derives a link's number of connections from its rate and its round trip. A connection sends at most one socket buffer
 * in a round trip, and only root can raise that limit. Each connection is therefore meant to carry a quarter of a buffer.
 * While the buffers limit the rate, the connections carry more than that, and their number grows. It stops growing when
 * the network limits the rate. Reads no clock. Not thread-safe.
 */
final class LinkWindow {
    /** Below this round trip, Linux's default buffer allows more than an I/O thread can encrypt. */
    private static final long NEAR_NS = 2_000_000;

    private static final int HEADROOM = 4;
    private static final int MAX_CONNECTIONS = 64;

    private final long bufferBytes;
    private long shortestRoundTripNs = Long.MAX_VALUE;
    private double peakBytesPerNs;
    private long busySinceNs;
    private long bytesSinceBusy;

    /** @param bufferBytes the size to which the kernel lets a socket buffer grow */
    LinkWindow(long bufferBytes) {
        this.bufferBytes = bufferBytes;
    }

    /** Queues and busy threads only lengthen a round trip, so the shortest one counts. */
    void onRoundTrip(long ns) {
        shortestRoundTripNs = Math.min(shortestRoundTripNs, ns);
    }

    /** Called when an idle link gets an item. */
    void onBusy(long nowNs) {
        busySinceNs = nowNs;
        bytesSinceBusy = 0;
    }

    /** The rate is taken over the whole busy period, because parallel items end in bursts. */
    void onDelivered(int bytes, long nowNs) {
        bytesSinceBusy += bytes;
        peakBytesPerNs = Math.max(peakBytesPerNs, (double) bytesSinceBusy / Math.max(1, nowNs - busySinceNs));
    }

    /** Returns 0 if the peer is near, or nothing was measured. */
    long roundTripNs() {
        return shortestRoundTripNs < NEAR_NS || shortestRoundTripNs == Long.MAX_VALUE ? 0 : shortestRoundTripNs;
    }

    /** Returns the connections that the distance needs, which is 0 for a near peer. */
    int connections() {
        return (int) Math.min(MAX_CONNECTIONS, Math.ceil(peakBytesPerNs * roundTripNs() * HEADROOM / bufferBytes));
    }
}

package org.steelworks.core.frame;

import org.steelworks.core.frame.sbe.Kind;

/** The payload type of a frame. Each constant lists the {@link FrameKey} fields that identify its items. */
public enum FrameKind {
    /** Tokens of one leaf, int32 little-endian. Key: leaf. */
    BLOCK(Kind.BLOCK, false),
    /** {@link CreditFrame}. Key: leaf = number of the request. */
    CREDIT(Kind.CREDIT, true, CreditFrame.LENGTH),
    /** One bucket's gradient summed over a subtree of leaves, fp32. Key: bucket, node. */
    GRADIENT(Kind.GRADIENT, false),
    /** A bucket's fully reduced gradient, fp32. Key: bucket. */
    REDUCED(Kind.REDUCED, false),
    /** A bucket's compute weights, in the dtype in which they are stored. Key: bucket. */
    WEIGHTS(Kind.WEIGHTS, false),
    /** Master weights, first and second moments of a bucket, fp32, in this order. Key: bucket. */
    STATE(Kind.STATE, false),
    /** {@link PreparedFrame}. Key: none beyond the sender. */
    PREPARED(Kind.PREPARED, true, PreparedFrame.MAX_LENGTH),
    /** {@link MissingFrame}. Key: leaf = number of the request. */
    MISSING(Kind.MISSING, true, MissingFrame.MAX_LENGTH),
    /** {@link RoutedFrame}. Key: see {@link FrameKey#ofRouting}. */
    ROUTED(Kind.ROUTED, true, RoutedFrame.MAX_LENGTH),
    /** {@link RoutesFrame}. Key: see {@link FrameKey#ofRouting}. */
    ROUTES(Kind.ROUTES, true, RoutesFrame.MAX_LENGTH),
    /** Has no payload, and says that a bucket is in the machine's copy of the weights. Key: bucket. */
    SHARED(Kind.SHARED, true, 0);

    private static final FrameKind[] BY_CODE = byCode();

    private final Kind wireKind;
    private final boolean urgent;
    private final int maxLength;

    FrameKind(Kind wireKind, boolean urgent) {
        this(wireKind, urgent, Integer.MAX_VALUE);
    }

    FrameKind(Kind wireKind, boolean urgent, int maxLength) {
        this.wireKind = wireKind;
        this.urgent = urgent;
        this.maxLength = maxLength;
    }

    /** Whether this is a small, latency-sensitive kind, sent ahead of bulk items to the same peer. */
    public boolean urgent() {
        return urgent;
    }

    /** Whether this kind carries gradients, weights or optimizer state, which are sent over TCP between machines. */
    public boolean bulk() {
        return !urgent && this != BLOCK;
    }

    /** Whether items of this kind pass the routers on their way between workers of different machines. */
    public boolean isRouted() {
        return this == PREPARED || this == MISSING;
    }

    /** Whether this kind is exchanged with routers, and so belongs to no run. */
    public boolean isRouting() {
        return this == ROUTED || this == ROUTES;
    }

    /** The code on the wire. */
    public int code() {
        return wireKind.value();
    }

    /** Returns the maximum item size in bytes. For bulk items, the receiver checks the exact size. */
    int maxLength() {
        return maxLength;
    }

    Kind wireKind() {
        return wireKind;
    }

    /** The kind with this code on the wire, null if there is none. */
    public static FrameKind ofCode(int code) {
        return code < 0 || code >= BY_CODE.length ? null : BY_CODE[code];
    }

    private static FrameKind[] byCode() {
        int highest = 0;
        for (FrameKind kind : values()) {
            highest = Math.max(highest, kind.wireKind.value());
        }
        FrameKind[] kinds = new FrameKind[highest + 1];
        for (FrameKind kind : values()) {
            kinds[kind.wireKind.value()] = kind;
        }
        return kinds;
    }
}

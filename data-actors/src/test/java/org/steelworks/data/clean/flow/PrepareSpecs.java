package org.steelworks.data.clean.flow;

/** Changes to a {@link PrepareSpec} that only tests make. */
public final class PrepareSpecs {
    private PrepareSpecs() {}

    /** Returns a copy with this unit size, so that a small input has several units. */
    public static PrepareSpec withUnitBytes(PrepareSpec spec, long bytes) {
        return new PrepareSpec(
                spec.sets(),
                spec.out(),
                spec.rules(),
                spec.traceDocuments(),
                spec.parallelism(),
                bytes,
                spec.longestLine());
    }
}

package org.steelworks.ops.run.curves;

import org.steelworks.core.spec.Keyed;

/** What the x axis of a curve counts. */
public enum CurveAxis implements Keyed {
    STEP,
    /** The tokens trained so far. */
    TOKENS,
    /** The total duration of the steps so far. Pauses and superseded steps do not count. */
    SECONDS
}

package org.steelworks.ops.jobs.verify;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * What came of computing a part of a run's steps again.
 *
 * @param from first step of the part
 * @param to last step of the part
 * @param base step whose state the replay began with, or null where the part was passed over, which a note explains
 * @param difference sentence with the first step that differs, or null
 * @param notes sentences that a reader of the verdict must know
 */
public record VerifiedPart(long from, long to, Long base, String difference, List<String> notes) {
    public VerifiedPart {
        notes = List.copyOf(notes);
    }

    /** The verdict, a sentence. */
    public Reason sentence() {
        if (base == null) {
            return ReasonCode.STEPS_SKIPPED.of(from, to);
        }
        return difference == null
                ? ReasonCode.STEPS_VERIFIED.of(from, to, base)
                : ReasonCode.STEPS_DIFFER.of(from, to, base, difference);
    }
}

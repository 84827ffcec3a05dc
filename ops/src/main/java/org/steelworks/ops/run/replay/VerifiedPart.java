package org.steelworks.ops.run.replay;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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
 * @param cause the difference with its code, or null
 */
public record VerifiedPart(long from, long to, Long base, String difference, List<String> notes, Reason cause) {

    /** The sentence in files that were written before a difference had a code. */
    private static final Pattern OLD_DIFFERENCE = Pattern.compile("step (\\d+) does not repeat the ledger: (.*)");

    public VerifiedPart {
        notes = List.copyOf(notes);
        if (cause == null && difference != null) {
            Matcher old = OLD_DIFFERENCE.matcher(difference);
            cause = old.matches() ? ReasonCode.STEP_DIFFERS.of(old.group(1), old.group(2)) : Reason.plain(difference);
        }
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

package org.steelworks.ops.run.replay;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The result of replaying one part of a run.
 *
 * @param from the part's first step
 * @param to the part's last step
 * @param base the step from whose state the replay started, or null if the part was skipped, which a note explains
 * @param difference describes the first mismatch, or null
 * @param notes remarks needed to interpret the verdict
 * @param cause the mismatch with its reason code, or null
 */
public record VerifiedPart(long from, long to, Long base, String difference, List<String> notes, Reason cause) {

    /** Matches the mismatch message in files of older versions, which have no reason code. */
    private static final Pattern OLD_DIFFERENCE = Pattern.compile("step (\\d+) does not repeat the ledger: (.*)");

    public VerifiedPart {
        notes = List.copyOf(notes);
        if (cause == null && difference != null) {
            Matcher old = OLD_DIFFERENCE.matcher(difference);
            cause = old.matches() ? ReasonCode.STEP_DIFFERS.of(old.group(1), old.group(2)) : Reason.plain(difference);
        }
    }

    /** Describes the verdict in one sentence. */
    public Reason summary() {
        if (base == null) {
            return ReasonCode.STEPS_SKIPPED.of(from, to);
        }
        return difference == null
                ? ReasonCode.STEPS_VERIFIED.of(from, to, base)
                : ReasonCode.STEPS_DIFFER.of(from, to, base, difference);
    }
}

package org.steelworks.ops.run.trust;

import java.util.Optional;
import org.steelworks.core.device.Trust;
import org.steelworks.core.reason.ReasonCode;

/** The wording with which commands and exported files tell the state of a model's weights. */
public final class TrustText {
    /** Begins the line of a model card that has the state. */
    static final String CARD_PREFIX = "trust: ";

    private TrustText() {}

    /** Returns the warning about a doubtful job, and otherwise empty. */
    public static Optional<String> jobWarning(String id, Trust trust) {
        return warning("job " + id, trust, "steel resume " + id);
    }

    /** Returns the warning about a doubtful model, checkpoint or run folder, and otherwise empty. */
    public static Optional<String> warning(Object subject, Trust trust) {
        return warning(
                subject, trust, "steel resume ID for a cluster job, or steel train with --resume for a local run");
    }

    /** Returns the warning about a run's start, whose doubt the new run inherits. */
    public static Optional<String> forkWarning(String parentId, long step, Trust parent) {
        return parent.inherited() || step > parent.lastGoodStep()
                ? warning(
                        "step " + step + " of job " + parentId,
                        parent,
                        "steel resume " + parentId + ", and then fork it again")
                : Optional.empty();
    }

    private static Optional<String> warning(Object subject, Trust trust, String repair) {
        if (!trust.isDoubtful()) {
            return Optional.empty();
        }
        // A reason without a code comes from ModelTrust, and has its own advice.
        String advice = trust.reason().is(ReasonCode.TEXT)
                ? ""
                : trust.inherited()
                        ? ". Repair that run with steel resume, and then fork it or start from it again"
                        : ". To compute the steps again, run " + repair;
        return Optional.of(
                ("warning: " + subject + " is doubtful: " + trust.reason().english() + advice)
                        .replaceAll("\\p{Cc}", "?"));
    }

    /** Describes a state without the names of machines, jobs or folders, because an exported file may be published. */
    public static String forExport(Trust trust) {
        return switch (trust.state()) {
            case AUDITED -> "Clean audits of the devices cover every training step.";
            case UNCHECKED -> "Nothing speaks against these weights, but audits do not cover every training step.";
            case DOUBTFUL ->
                "These weights may be wrong, because a device that failed an audit may have computed "
                        + (trust.inherited()
                                ? "the weights that their run started from."
                                : "steps after step " + trust.lastGoodStep() + ".");
        };
    }

    public static String cardLine(Trust trust) {
        return CARD_PREFIX + trust.state().key() + ". " + forExport(trust);
    }
}

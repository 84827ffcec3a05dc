package org.steelworks.ops.run.trust;

import java.util.Optional;
import org.steelworks.core.device.Trust;
import org.steelworks.core.reason.ReasonCode;

/** The wording with which commands and exported files tell the state of a model's weights. */
public final class TrustText {
    /** Begins the line of a model card that has the state. */
    static final String CARD_PREFIX = "trust: ";

    private static final String RECOMPUTE_START = "Compute the steps of that run again, and then start from it again";

    private TrustText() {}

    /** Returns the warning about a doubtful or revoked job, and otherwise empty. */
    public static Optional<String> jobWarning(String id, Trust trust) {
        return trust.isRevoked()
                ? Optional.of(revoked("job " + id, trust, "steel job " + id + " says how to compute the steps again"))
                : warning("job " + id, trust, "steel resume " + id);
    }

    /** Returns the warning about a revoked job, with its commands. */
    public static String jobWarning(String id, Trust trust, RevocationAdvice advice) {
        String recompute = advice.recompute()
                .map(command -> "To compute them again, run " + command)
                .orElse(RECOMPUTE_START);
        return revoked("job " + id, trust, "To check the job's steps, run " + advice.check() + ". " + recompute);
    }

    private static String revoked(Object subject, Trust trust, String advice) {
        return printable(
                "warning: " + subject + " is unchecked: " + trust.reason().english() + ". " + advice);
    }

    private static String printable(String text) {
        return text.replaceAll("\\p{Cc}", "?");
    }

    /** Returns the warning about a doubtful or revoked model, checkpoint or run folder, and otherwise empty. */
    public static Optional<String> warning(Object subject, Trust trust) {
        if (trust.isRevoked()) {
            String advice = trust.revokedSteps()
                    .map(steps -> "To check them, run steel ledger verify RUN --from " + steps.from()
                            + " with the run's folder or job. To compute them again, run steel fork RUN --at "
                            + (steps.from() - 1) + " --dir NEW")
                    .orElse(RECOMPUTE_START);
            return Optional.of(revoked(subject, trust, advice));
        }
        return warning(
                subject, trust, "steel resume ID for a cluster job, or steel train with --resume for a local run");
    }

    /** Returns the warning about a run's start, whose doubt the new run inherits. */
    public static Optional<String> forkWarning(String parentId, long step, Trust parent) {
        if (parent.isRevoked()) {
            return parent.revokedSteps().filter(steps -> step < steps.from()).isPresent()
                    ? Optional.empty()
                    : jobWarning(parentId, parent);
        }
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
        return Optional.of(printable(
                "warning: " + subject + " is doubtful: " + trust.reason().english() + advice));
    }

    /** Returns why a doubtful model is not handed out. The warning about it has said how to repair it. */
    public static String refusal(String command) {
        return "the model is doubtful. To use it anyway, run " + command + " with --allow-doubtful";
    }

    /** Describes a state without the names of machines, jobs or folders, because an exported file may be published. */
    public static String forExport(Trust trust) {
        return switch (trust.state()) {
            case AUDITED ->
                "Each device passed an audit after its steps, and none had been found faulty at the time of this export.";
            case UNCHECKED ->
                trust.isRevoked()
                        ? "A device that was later found faulty may have computed some training steps."
                        : "Nothing speaks against these weights, but audits do not cover every training step.";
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

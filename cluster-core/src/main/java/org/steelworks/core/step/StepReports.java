package org.steelworks.core.step;

import java.util.Arrays;
import java.util.List;
import org.steelworks.core.protocol.StepNotice;

/** Reports the results of steps to the coordinator. No step waits for an answer to these reports. */
final class StepReports {
    private static final long RESEND_STABLE_NS = 1_000_000_000L;
    /** Steps between two speed reports. */
    private static final int SPEED_REPORT_INTERVAL = 4;

    private final StepSpec spec;
    private final MemberContext context;
    private final StepProgress progress;
    private final UnrecordedSteps unrecorded;
    private final WeightDigests digests;
    private final ValidationTracker validation;
    private final StepPort port;
    /** The minimum compute time per step since the last speed report. */
    private long leavesNs = Long.MAX_VALUE;

    private long stableSentNs;

    StepReports(
            StepSpec spec,
            MemberContext context,
            StepProgress progress,
            UnrecordedSteps unrecorded,
            WeightDigests digests,
            ValidationTracker validation,
            StepPort port) {
        this.spec = spec;
        this.context = context;
        this.progress = progress;
        this.unrecorded = unrecorded;
        this.digests = digests;
        this.validation = validation;
        this.port = port;
    }

    void generationBegins() {
        leavesNs = Long.MAX_VALUE;
    }

    /** Reports the speed of this member every few steps, and any wait for data. */
    void computed(long durationNs) {
        // Member 0 reports its data wait as part of its stable steps.
        if (context.index() != 0 && context.current().blocksWaitNs > 0) {
            port.report(new StepNotice.Waited(
                    context.generation(), context.current().step, context.current().blocksWaitNs));
        }
        leavesNs = Math.min(leavesNs, durationNs);
        if (context.members() > 1 && context.current().step % SPEED_REPORT_INTERVAL == 0) {
            port.report(new StepNotice.Computed(context.generation(), context.current().step, leavesNs));
            leavesNs = Long.MAX_VALUE;
        }
    }

    /**
     * Reports the stable steps, from member 0 only. A step is stable, and can no longer be lost, once every Prepared of
     * the next step has arrived.
     */
    void stable() {
        if (context.index() != 0) {
            return;
        }
        port.report(new StepNotice.Stable(
                context.generation(), progress.decided(), unrecorded.through(progress.decided() - 1)));
    }

    void repeatStable(long nowNs) {
        if (nowNs - stableSentNs > RESEND_STABLE_NS) {
            stableSentNs = nowNs;
            stable();
        }
    }

    /** Reports the first replica whose digest differs from its primary's, and returns whether there is one. */
    boolean copyDiffers(List<Prepared> shares) {
        for (int peer = 0; peer < shares.size(); peer++) {
            int bucket = digests.firstMismatch(shares.get(peer));
            if (bucket >= 0) {
                port.report(new StepNotice.Differs(context.generation(), progress.decided(), bucket, peer));
                return true;
            }
        }
        return false;
    }

    void nonFinite(OutcomeRule.Outcome outcome) {
        if (!context.current().reportedNonFinite) {
            context.current().reportedNonFinite = true;
            port.report(new StepNotice.NonFinite(
                    context.generation(),
                    context.current().step,
                    outcome.decision().gradientDigest(),
                    outcome.reason()));
        }
    }

    /** Reports the last step once its digests and its validation are complete. */
    void finished() {
        if (digests.outstanding() || validation.outstanding()) {
            return;
        }
        stable();
        port.report(new StepNotice.Finished(
                context.generation(),
                progress.decided(),
                progress.lastStep(),
                Arrays.stream(context.primaryBuckets()).boxed().toList(),
                progress.isDigested(spec) ? List.of(digests.primaryDigests()) : List.of(),
                validation.losses()));
    }
}

package org.steelworks.core.step;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.protocol.StepNotice;

/** Reports the results of steps to the coordinator. No step waits for an answer to these reports. */
final class StepReporter {
    private static final long RESEND_STABLE_NS = 1_000_000_000L;
    /** Steps between two speed reports. */
    private static final int SPEED_REPORT_INTERVAL = 4;

    /** A worker compiles kernels and allocates memory in its first steps, so they do not show its speed. */
    private static final int WARM_UP_STEPS = 4;

    private final StepSpec spec;
    private final MemberContext context;
    private final StepProgress progress;
    private final UnrecordedSteps unrecorded;
    private final WeightDigests digests;
    private final ValidationTracker validation;
    private final MemberAudit audit;
    private final StepPort port;
    private long computedSteps;

    /** The sums since the last speed report, or null. */
    private StepNotice.Computed speed;

    private long stableSentNs;

    StepReporter(
            StepSpec spec,
            MemberContext context,
            StepProgress progress,
            UnrecordedSteps unrecorded,
            WeightDigests digests,
            ValidationTracker validation,
            MemberAudit audit,
            StepPort port) {
        this.spec = spec;
        this.context = context;
        this.progress = progress;
        this.unrecorded = unrecorded;
        this.digests = digests;
        this.validation = validation;
        this.audit = audit;
        this.port = port;
    }

    void onGenerationStarted() {
        speed = null;
    }

    void reportDataWait() {
        // Member 0 reports its data wait as part of its stable steps.
        if (context.index() != 0 && context.current().dataWaitNs > 0) {
            port.report(
                    new StepNotice.Waited(context.generation(), context.current().step, context.current().dataWaitNs));
        }
    }

    /** Adds the step that was just decided to the speed report, and sends that every few steps. */
    void reportSpeed(long durationNs) {
        StepState state = context.current();
        if (++computedSteps <= WARM_UP_STEPS
                || state.step == context.plan().base().step() + 1) {
            port.takeInflows();
            return;
        }
        StepNotice.Computed before =
                speed == null ? new StepNotice.Computed(0, 0, 0, 0, 0, LeafEffort.NONE, List.of()) : speed;
        boolean due = state.step % SPEED_REPORT_INTERVAL == 0;
        speed = new StepNotice.Computed(
                context.generation(),
                state.step,
                before.steps() + 1,
                before.stepNs() + durationNs,
                before.waitNs() + state.dataWaitNs + state.rewardWaitNs,
                before.effort().plus(state.effort),
                due ? port.takeInflows() : List.of());
        if (due) {
            port.report(speed);
            speed = null;
        }
    }

    /**
     * Reports the stable steps, from member 0 only. A step is stable, and can no longer be lost, once every Prepared of
     * the next step has arrived.
     */
    void reportStable() {
        if (context.index() != 0) {
            return;
        }
        port.report(new StepNotice.Stable(
                context.generation(), progress.decidedStep(), unrecorded.through(progress.decidedStep() - 1)));
    }

    void resendStable(long nowNs) {
        if (nowNs - stableSentNs > RESEND_STABLE_NS) {
            stableSentNs = nowNs;
            reportStable();
        }
    }

    /** Reports the first replica whose digest differs from its primary's, and returns whether there is one. */
    boolean reportReplicaMismatch(List<Prepared> preparedMessages) {
        for (int peer = 0; peer < preparedMessages.size(); peer++) {
            int bucket = digests.firstMismatch(preparedMessages.get(peer));
            if (bucket >= 0) {
                port.report(new StepNotice.Differs(context.generation(), progress.decidedStep(), bucket, peer));
                return true;
            }
        }
        return false;
    }

    void reportNonFinite(OutcomeRule.Outcome outcome) {
        if (!context.current().reportedNonFinite) {
            context.current().reportedNonFinite = true;
            port.report(new StepNotice.NonFinite(
                    context.generation(),
                    context.current().step,
                    outcome.decision().gradientDigest(),
                    outcome.reason(),
                    IntStream.range(0, context.memberCount())
                            .filter(member ->
                                    !context.current().prepared[member].leaves().hasFiniteLosses())
                            .boxed()
                            .toList()));
        }
    }

    /** Reports the last step once its digests and its validation are complete. */
    void reportFinished() {
        if (digests.isPending() || validation.hasPendingBatches()) {
            return;
        }
        audit.report();
        reportStable();
        port.report(new StepNotice.Finished(
                context.generation(),
                progress.decidedStep(),
                progress.lastStep(),
                Arrays.stream(context.primaryBuckets()).boxed().toList(),
                progress.isWeightsDigestDue(spec) ? List.of(digests.primaryDigests()) : List.of(),
                validation.losses()));
    }
}

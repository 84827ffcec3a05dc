package org.steelworks.ops.run.files;

import org.steelworks.core.generation.Decision;
import org.steelworks.core.ledger.StepRecord;
import org.steelworks.core.spec.RunTraits;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.plan.SampleRange;
import org.steelworks.gpu.objective.ObjectiveMetrics;

/** Converts a step's decision to its ledger record. */
public final class StepRecords {
    private StepRecords() {}

    public static StepRecord of(Decision decision, FeedPlan feed, RunTraits traits) {
        SampleRange samples = feed.step(decision.step());
        return new StepRecord(
                decision.step(),
                decision.apply() ? StepRecord.Outcome.APPLIED : StepRecord.Outcome.SKIPPED,
                decision.gradientDigest(),
                decision.weightsDigest(),
                samples.first(),
                samples.end(),
                ObjectiveMetrics.answerDigest(traits, decision.figures()));
    }
}

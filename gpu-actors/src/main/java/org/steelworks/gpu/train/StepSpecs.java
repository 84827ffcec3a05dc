package org.steelworks.gpu.train;

import java.util.Arrays;
import java.util.function.LongPredicate;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.step.StepSpec;
import org.steelworks.gpu.objective.MissingRewardRule;
import org.steelworks.gpu.optim.LearningRateSchedule;

/** Builds a run's {@link StepSpec} from its recipe, identically for cluster members and replays. */
public final class StepSpecs {
    private StepSpecs() {}

    public static StepSpec of(RunSetup setup, BucketPlan buckets) {
        LearningRateSchedule schedule = LearningRateSchedule.of(setup.train());
        LongPredicate endsStage =
                step -> step == setup.train().steps() || setup.roundSteps().contains(step);
        long checkpointEvery = setup.checkpointEvery();
        long validateEvery = setup.train().validateEvery();
        boolean validates = setup.validationBatches() > 0 && validateEvery > 0;
        return new StepSpec(
                setup.train().leaves(),
                buckets.units(),
                setup.train().loss().normalize() == TrainSpec.Loss.Normalize.TOKEN,
                setup.train().optimizer().gradClip(),
                step -> schedule.rate(step - 1),
                RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                step -> endsStage.test(step) || step % checkpointEvery == 0,
                step -> validates && (endsStage.test(step) || step % validateEvery == 0),
                setup.validationBatches(),
                parts -> Digest128.combine(Arrays.asList(parts)),
                decision -> MissingRewardRule.failure(setup.objective(), decision.step(), decision.figures()));
    }
}

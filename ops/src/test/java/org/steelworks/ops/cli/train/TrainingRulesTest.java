package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.cli.recipe.MaxEpochsRule;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Tests the warnings about steps that the user probably did not intend: zero learning rate, recomputed steps and
 * repeated data.
 */
class TrainingRulesTest {
    private static final Path RUN = Path.of("/r/run");

    private static TrainSpec trainSpec(String schedule, long steps) {
        Path example = TinyModel.home().resolve("docs/examples/own-text.yaml");
        return RunRecipes.reader()
                .read(
                        example,
                        new Overrides(
                                List.of(
                                        "train.steps=" + steps,
                                        "train.schedule.name=" + schedule,
                                        "train.schedule.min_lr=0",
                                        "train.schedule.decay_steps=300"),
                                java.util.Map.of()))
                .training()
                .train();
    }

    @ParameterizedTest
    @CsvSource({
        "cosine, 300, 400, learning rate of all 100 new steps is 0",
        "linear, 300, 1000000000000, learning rate of all 999999999700 new steps is 0",
        "wsd, 280, 310, learning rate is 0 from step 301 on",
        "wsd, 280, 310, Give --steps +20.",
        "cosine, 300, 301, model.init: W",
    })
    void shouldRejectStepsWithZeroLearningRate(
            String schedule, long completedSteps, long steps, String expectedMessage) {
        assertThat(ZeroLearningRateRule.reason(trainSpec(schedule, steps), completedSteps, RUN))
                .contains(expectedMessage);
    }

    @ParameterizedTest
    @CsvSource({"constant, 300, 400", "cosine, 280, 300", "linear, 10, 300"})
    void shouldAllowStepsWithAPositiveLearningRate(String schedule, long completedSteps, long steps) {
        assertThat(ZeroLearningRateRule.reason(trainSpec(schedule, steps), completedSteps, RUN))
                .isNull();
    }

    @Test
    void shouldReportRecomputedSteps() {
        assertThat(new RepeatedSteps(50, 73).message())
                .hasValueSatisfying(
                        message -> assertThat(message).contains("step 50").contains("steps 51 to 73 are"));
        assertThat(new RepeatedSteps(50, 51).message())
                .hasValueSatisfying(message -> assertThat(message).contains("step 51 is computed again"));
        assertThat(new RepeatedSteps(0, 7).message())
                .hasValueSatisfying(
                        message -> assertThat(message).contains("No checkpoint").contains("steps 1 to 7 are"));
        assertThat(new RepeatedSteps(73, 73).message()).isEmpty();
    }

    @Test
    void shouldWarnAboutTheDatasetWithTheMostEpochs() {
        List<SourceEpochs.Source> sets =
                List.of(new SourceEpochs.Source("/large", 1, 1000), new SourceEpochs.Source("/small", 3, 100));

        // 100 steps of 10 samples: 750 from the set of 100, and 250 from the set of 1000
        assertThat(MaxEpochsRule.advice(100, 10, SourceEpochs.of(100, 10, sets)))
                .hasValueSatisfying(message ->
                        assertThat(message.problem()).contains("read 7.5 times").contains("/small"));
        assertThat(MaxEpochsRule.advice(50, 10, SourceEpochs.of(50, 10, sets))).isEmpty();
        assertThat(MaxEpochsRule.advice(
                        50_000, 10, SourceEpochs.of(50_000, 10, List.of(new SourceEpochs.Source("/unknown", 1, 0)))))
                .isEmpty();
    }

    @Test
    void shouldWarnIfTheDefaultLimitMakesAValidationDependOnTheMicroBatch() {
        TrainSpec train = TrainSpec.builder()
                .steps(1)
                .globalBatch(2)
                .microBatch(2)
                .optimizer(new TrainSpec.Optimizer(0.004, 0.9, 0.95, 1e-8, 0.1, List.of(), 1))
                .validateEvery(1)
                .validateBatches(100)
                .validationRule(TrainSpec.ValidationRule.POOLED)
                .build();

        assertThat(SettingsRule.checkValidationLimit(train, 251).orElseThrow().text())
                .contains("200 of 251", "Set it to 126");
        assertThat(SettingsRule.checkValidationLimit(train, 200)).isEmpty();
        assertThat(SettingsRule.checkValidationLimit(
                        train.toBuilder().validateBatches(5).build(), 251))
                .isEmpty();
    }
}

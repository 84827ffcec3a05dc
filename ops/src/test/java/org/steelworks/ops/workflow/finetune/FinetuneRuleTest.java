package org.steelworks.ops.workflow.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.run.report.BestStep;
import org.steelworks.ops.run.report.HeldOutAnswers;
import org.steelworks.text.chat.ReasoningTags;

class FinetuneRuleTest {
    private static final FinetuneRule.Model SMALL = new FinetuneRule.Model(135_000_000, 576, 2048, true, true, false);
    private static final long GIB = 1L << 30;

    /** Trains 200 tokens per second. Full training needs 8 GiB, LoRA 2 GiB, and QLoRA 1 GiB. */
    private record Laptop(long memoryBytes, int cpuWorkers) implements FinetuneRule.Machine {
        Laptop(long memoryBytes) {
            this(memoryBytes, 1);
        }

        @Override
        public double stepSeconds(StepConfig stepConfig) {
            return stepConfig.rows() * stepConfig.length() / 200.0;
        }

        @Override
        public Optional<MemoryShortage> shortage(StepConfig stepConfig) {
            return MemoryShortage.onHost(
                    (stepConfig.nf4() ? 1 : stepConfig.lora() ? 2 : 8) * GIB, memoryBytes, "this machine");
        }

        @Override
        public int gpus() {
            return 0;
        }
    }

    private static FinetuneRule rule(FinetuneRule.Model model, long examples, List<Integer> lengths) {
        return new FinetuneRule(
                model, new FinetuneRule.Data(RunKind.SFT, examples, 200, lengths, 30), FinetuneRule.Method.AUTO, true);
    }

    @ParameterizedTest
    @CsvSource({"20, 600", "60, 600", "700, 600", "60, 36000"})
    void shouldUseTheTimeBudgetIfThereIsEnoughData(int length, double budgetSeconds) {
        Laptop laptop = new Laptop(16 * GIB);

        FinetuneRule.Choice choice = rule(SMALL, 100_000, List.of(length)).choose(laptop, budgetSeconds, 20);

        assertThat(choice.shape().lora()).isTrue();
        assertThat(choice.shape().length()).isGreaterThanOrEqualTo(length);
        assertThat(choice.shape().rows() % choice.shape().microBatch()).isZero();
        assertThat(choice.steps() * laptop.stepSeconds(choice.shape()))
                .isBetween(0.8 * budgetSeconds, budgetSeconds - 20);
    }

    /** Has memory for the given number of rows, or for four times as many with activation checkpointing. */
    private record RowLimit(int rows, int gpus) implements FinetuneRule.Machine {
        @Override
        public double stepSeconds(StepConfig shape) {
            return 5;
        }

        @Override
        public Optional<MemoryShortage> shortage(StepConfig shape) {
            boolean fits = shape.microBatch() <= rows * (shape.activationCheckpointing() ? 4 : 1);
            return MemoryShortage.onHost(fits ? 0 : 2 * GIB, GIB, "this machine");
        }
    }

    @ParameterizedTest
    @CsvSource({"32, 0, 16, KEPT", "2, 0, 8, CHECKPOINTED", "32, 2, 8, KEPT"})
    void shouldPutManyExamplesWithALongSystemPromptIntoOneMicroBatch(
            int rowLimit, int gpus, int microBatch, StepConfig.Activations activations) {
        FinetuneRule.Data data =
                new FinetuneRule.Data(RunKind.SFT, 5000, 200, Collections.nCopies(5000, 630), 5, 600, List.of());

        FinetuneRule.Choice choice = new FinetuneRule(SMALL, data, FinetuneRule.Method.LORA, false)
                .choose(new RowLimit(rowLimit, gpus), 600, 20);

        assertThat(choice.shape())
                .isEqualTo(StepConfig.of(FinetuneRule.Method.LORA, 630, 16, microBatch)
                        .withActivations(activations));
    }

    @ParameterizedTest
    @CsvSource({"10000, 600, true", "500, 600, false", "1000000, 36000, false"})
    void shouldFreezeTheLowerLayersOnlyInAShortRunWithUnreadData(long examples, double seconds, boolean upperOnly) {
        FinetuneRule.Choice choice = rule(SMALL, examples, List.of(40)).choose(new Laptop(16 * GIB), seconds, 20);

        assertThat(choice.shape().upperLayersOnly()).isEqualTo(upperOnly);
    }

    private static FinetuneRule episodeRule(int rows, int groupsAtOnce, boolean hasEndlessTasks) {
        return new FinetuneRule(
                new FinetuneRule.Model(350_000_000, 1024, 32_768, true, true, false),
                new FinetuneRule.Data(RunKind.GRPO, rows, 36, List.of(300), 0)
                        .withEpisodes(new FinetuneRule.Episodes(groupsAtOnce, hasEndlessTasks)),
                FinetuneRule.Method.AUTO,
                true);
    }

    @Test
    void shouldTrainEpisodesOnACpuWithOneGroupAStepAndALowRate() {
        FinetuneRule rule = episodeRule(200, 2, false);

        FinetuneRule.Choice choice = rule.choose(new Laptop(16 * GIB), 40, 20);

        assertThat(choice.shape()).isEqualTo(StepConfig.of(FinetuneRule.Method.LORA, 300, 1, 1));
        assertThat(choice.learningRate()).isEqualTo(4e-5);
        assertThat(choice.steps()).isBetween(8L, 39L);
        assertThat(FinetuneWording.timeWarnings(choice)).isEmpty();
        assertThat(rule.validates(new ValidationPlan(3, 31, 1), choice.shape())).isFalse();
        assertThat(rule.validates(new ValidationPlan(3, 32, 1), choice.shape())).isTrue();
    }

    @Test
    void shouldFitEpisodesToTheEnvironment() {
        assertThat(episodeRule(10_000, 8, false)
                        .choose(new RowLimit(64, 2), 600, 20)
                        .shape()
                        .microBatch())
                .isEqualTo(4);
        assertThat(episodeRule(10, 1, false)
                        .choose(new RowLimit(64, 0), 900, 20)
                        .steps())
                .isEqualTo(100);
        assertThat(episodeRule(10, 1, true).choose(new RowLimit(64, 0), 900, 20).steps())
                .isGreaterThan(100);
    }

    @Test
    void shouldQuantizeOnlyIfLoraDoesNotFit() {
        FinetuneRule rule = rule(SMALL, 10_000, List.of(40));

        assertThat(rule.choose(new Laptop(2 * GIB), 600, 20).shape().nf4()).isFalse();
        assertThat(rule.choose(new Laptop(GIB), 600, 20).shape().nf4()).isTrue();
        assertThatThrownBy(() -> new FinetuneRule(SMALL, rule.data(), FinetuneRule.Method.LORA, true)
                        .choose(new Laptop(GIB), 600, 20))
                .hasMessageContaining("use --qlora or");
    }

    /** Ten epochs of 40 prompts give the 40 steps that a run needs only with batches of up to 10. */
    @ParameterizedTest
    @CsvSource({
        "5000, 1, 100, 64, 64",
        "5000, 1, 20, 16, 16",
        "5000, 2, 20, 32, 16",
        "40, 1, 100, 8, 8",
        "5000, 0, 100, 2, 2"
    })
    void shouldSizeRolloutBatchesByTheMemoryOfTheGpus(int prompts, int gpus, int rowLimit, int rows, int microBatch) {
        FinetuneRule.Data data = new FinetuneRule.Data(RunKind.GRPO, prompts, 200, List.of(100), 5);

        StepConfig shape = new FinetuneRule(SMALL, data, FinetuneRule.Method.LORA, false)
                .choose(new RowLimit(rowLimit, gpus), 600, 20)
                .shape();

        assertThat(List.of(shape.rows(), shape.microBatch())).containsExactly(rows, microBatch);
    }

    @Test
    void shouldGiveEachCpuWorkerAMicroBatchOfTheSameStep() {
        StepConfig shape = rule(SMALL, 10_000, List.of(40))
                .choose(new Laptop(16 * GIB, 2), 600, 20)
                .shape();

        // 8 examples, in two rows with room for 4.5 each
        assertThat(List.of(shape.rows(), shape.microBatch(), shape.length())).containsExactly(2, 1, 184);
    }

    @Test
    void shouldEndEarlyWithFewExamples() {
        FinetuneRule rule = rule(SMALL, 8, Collections.nCopies(8, 50));

        FinetuneRule.Choice choice = rule.choose(new Laptop(16 * GIB), 600, 20);

        // 3 epochs of 8 examples, 2 at a time
        assertThat(choice.steps()).isEqualTo(12);
        assertThat(FinetuneWording.reasons(rule, choice, OptionalLong.empty(), OptionalDouble.empty()))
                .anyMatch(line -> line.contains("ends early"));
    }

    @Test
    void shouldFullyFineTuneABaseModelOnlyIfItFitsInMemory() {
        FinetuneRule rule = rule(new FinetuneRule.Model(135_000_000, 576, 2048, true, false, false), 1000, List.of(50));

        assertThat(rule.choose(new Laptop(16 * GIB), 600, 20).shape().lora()).isFalse();
        assertThat(rule.choose(new Laptop(4 * GIB), 600, 20).shape().lora()).isTrue();
        assertThatThrownBy(() -> rule.choose(new Laptop(GIB / 2), 600, 20))
                .hasMessageContaining("needs 1.0 GiB of memory, and this machine has 0.5 GiB");
    }

    @Test
    void shouldDropAndReportAnExampleLongerThanTheContext() {
        List<Integer> lengths = new ArrayList<>(Collections.nCopies(99, 100));
        lengths.add(5000);
        FinetuneRule rule = rule(SMALL, 100, lengths);

        FinetuneRule.Choice choice = rule.choose(new Laptop(16 * GIB), 600, 20);

        assertThat(choice.shape().length()).isLessThanOrEqualTo(512);
        assertThat(FinetuneWording.reasons(rule, choice, OptionalLong.empty(), OptionalDouble.empty()))
                .anyMatch(line -> line.contains("1.0 %") && line.contains("context is 2,048"));
    }

    @Test
    void shouldRaiseTheTemperatureOnlyIfMostAnswersAreNearlyDeterministic() {
        assertThat(temperatureFor(0.99, 0.4, 0.97)).isEqualTo(2);
        assertThat(temperatureFor(0.001, 0.99, 0.4)).isEqualTo(1);
        assertThat(temperatureFor()).isEqualTo(1);
    }

    private static double temperatureFor(double... probabilities) {
        List<HeldOutAnswers.Answer> answers = Arrays.stream(probabilities)
                .mapToObj(probability -> new HeldOutAnswers.Answer(0, "", 1, probability))
                .toList();
        return FinetuneRule.temperature(
                new HeldOutAnswers(false, 1, answers, List.of(), null, Map.of(), ReasoningTags.ANGLE, null)
                        .confidence());
    }

    @ParameterizedTest
    @CsvSource({"1000, 300, 20", "2000, 300, 250", "150, 60, 30"})
    void shouldWarnOfTooFewStepsAndNameATimeThatIsEnough(int length, double budgetSeconds, double overheadSeconds) {
        FinetuneRule rule = rule(SMALL, 1000, List.of(length));
        Laptop laptop = new Laptop(16 * GIB);

        String warning = FinetuneWording.timeWarnings(rule.choose(laptop, budgetSeconds, overheadSeconds))
                .get(0);

        int minutes = Integer.parseInt(warning.replaceAll(".*--minutes (\\d+).*", "$1"));
        assertThat(FinetuneWording.timeWarnings(rule.choose(laptop, 60.0 * minutes, overheadSeconds)))
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"200, 0.25, 0.1", "100000, 0.01, 0.1", "9, 0.25, 0.1", "200, 3, 0.1", "200, 0.25, 3"})
    void shouldValidateSeveralTimesInAFewPercentOfTheTime(int heldOut, double batchSeconds, double checkpointSeconds) {
        ValidationPlan plan = ValidationPlan.of(600, heldOut, 4, batchSeconds, checkpointSeconds);

        assertThat(plan.count()).isBetween(3, 10);
        assertThat((plan.count() + 1) * plan.seconds()).isLessThanOrEqualTo(0.06 * 600);
    }

    @Test
    void shouldExportTheBestSavedStep() {
        TreeMap<Long, Double> scores =
                new TreeMap<>(Map.of(0L, 0.1, 1L, 0.2, 2L, 0.3, 3L, 0.9, 4L, 0.9, 5L, Double.NaN));
        List<Long> saved = List.of(0L, 2L, 3L, 4L, 5L);

        assertThat(BestStep.choose(scores, false, saved, 5)).isEqualTo(new BestStep(2, 5, 0.1, 0.3));
        assertThat(BestStep.choose(scores, true, saved, 5).step()).isEqualTo(4);
        assertThat(BestStep.choose(new TreeMap<>(), false, saved, 5).step()).isEqualTo(5);
    }

    @Test
    void shouldRefuseATimeTooShortForOneStep() {
        assertThatThrownBy(() -> rule(SMALL, 1000, List.of(1000)).choose(new Laptop(16 * GIB), 6, 20))
                .hasMessageContaining("give --minutes");
    }
}

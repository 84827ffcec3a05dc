package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.gpu.fixture.DistillSetups;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.MarkedExample;

class DistillWorkTest {
    private static final ModelSpec STUDENT = TinyModels.smallDenseTable().spec();
    private static final ModelSpec TEACHER = TinyModels.withAllCores();
    private static final int NEW_TOKENS = 20;

    /** Packs examples into rows of the samples' length. */
    static int[] rows(List<int[]> examples, int examplesPerRow) {
        int width = DistillSetups.LENGTH + 1;
        int[] rows = new int[examples.size() / examplesPerRow * width];
        Arrays.fill(rows, MarkedToken.padding(0));
        int at = 0;
        for (int i = 0; i < examples.size(); i++) {
            at = i % examplesPerRow == 0 ? i / examplesPerRow * width : at;
            System.arraycopy(examples.get(i), 0, rows, at, examples.get(i).length);
            at += examples.get(i).length;
        }
        return rows;
    }

    /** Creates an example whose runs of tokens are untrained and trained in turn. */
    private static int[] example(int... runs) {
        IntStream.Builder tokens = IntStream.builder();
        int id = 1;
        for (int run = 0; run < runs.length; run++) {
            for (int i = 0; i < runs[run]; i++, id++) {
                tokens.add(run % 2 == 1 ? MarkedToken.target(id) : id == 1 ? MarkedToken.withExampleStart(id) : id);
            }
        }
        return tokens.build().toArray();
    }

    private static Distillation onPolicy(KernelLibrary library, ModelSpec teacher, double share, List<Integer> stops) {
        DistillSpec distill = new DistillSpec(teacher, 1, 1, 1, share, NEW_TOKENS, stops);
        return new Distillation(library, DistillSetups.of(RunKind.SFT, STUDENT, distill, FP32, 1));
    }

    /** The mixture of two equal distributions is rounded, by 1e-7 of a log-probability of about 4. */
    @ParameterizedTest
    @ValueSource(doubles = {0, 0.5, 1})
    void aTeacherThatEqualsTheStudentGivesNoDivergenceAndNoGradient(double beta) {
        DistillSpec distill = new DistillSpec(STUDENT, 1, beta, 3, 0, 1, List.of());
        double tolerance = beta == 0.5 ? 1e-6 : 0;
        OnDevice.run(library -> {
            try (Distillation run =
                    new Distillation(library, DistillSetups.of(RunKind.PRETRAIN, STUDENT, distill, FP32, 1))) {
                Distillation.Result result = run.train(
                        0, IntStream.rangeClosed(0, DistillSetups.LENGTH).toArray(), 1);

                assertThat(result.loss().value()).isCloseTo(0, within(tolerance));
                assertThat(result.metrics()).containsOnlyKeys("cross_entropy", "divergence");
                assertThat(result.metrics().get("cross_entropy")).isGreaterThan(3);
                result.gradients().forEach((name, gradient) -> {
                    for (float value : GoldenFiles.floats(gradient)) {
                        assertThat((double) value).as(name).isCloseTo(0, within(tolerance));
                    }
                });
            }
        });
    }

    @Test
    void onlyTheLastAnswerIsReplacedAndTrained() {
        List<MarkedExample> examples = MarkedExample.ofRow(rows(List.of(example(2, 1, 2, 3, 1), example(3)), 2));

        assertThat(examples).extracting(MarkedExample::hasAnswer).containsExactly(true, false);
        assertThat(examples.get(0).withAnswer(new int[] {9}).tokens())
                .containsExactly(1, 2, 3, 4, 5, MarkedToken.target(9));
        assertThat(examples.get(1).prompt()).containsExactly(1, 2, 3);
    }

    @Test
    void sampledAnswersDependOnThePromptAndTheSampleIndexButNotOnTheGivenAnswer() {
        OnDevice.run(library -> {
            try (Distillation run = onPolicy(library, TEACHER, 1, List.of())) {
                double bare =
                        run.train(5, rows(List.of(example(4)), 1), 1).loss().sum();

                assertThat(run.train(5, rows(List.of(example(4, 7)), 1), 1)
                                .loss()
                                .sum())
                        .isPositive()
                        .isEqualTo(bare);
                assertThat(run.train(6, rows(List.of(example(4)), 1), 1).loss().sum())
                        .isNotEqualTo(bare);
            }
        });
    }

    @Test
    void anAnswerEndsAtAStopTokenAtItsLimitOrAtTheEndOfTheRow() {
        int[] samples = rows(List.of(example(4), example(DistillSetups.LENGTH - 3)), 1);
        List<Integer> anyToken = IntStream.range(0, STUDENT.vocabSize()).boxed().toList();
        OnDevice.run(library -> {
            try (Distillation endless = onPolicy(library, TEACHER, 1, List.of());
                    Distillation brief = onPolicy(library, TEACHER, 1, anyToken)) {
                assertThat(endless.train(0, samples, 1).metrics())
                        .containsEntry("learnt_tokens", NEW_TOKENS + 3.0)
                        .containsEntry("cut_off", 1.0);
                assertThat(brief.train(0, samples, 1).metrics())
                        .containsEntry("completion_tokens", 1.0)
                        .containsEntry("cut_off", 0.0);
            }
        });
    }

    /**
     * The 200 packed examples outgrow their rows, and take many passes. The bounds are four standard deviations of the
     * number of sampled answers.
     */
    @Test
    void theShareOfSampledAnswersHoldsInPackedRows() {
        int[] samples = rows(Collections.nCopies(200, example(2, 2)), 10);
        OnDevice.run(library -> {
            try (Distillation run = onPolicy(library, STUDENT, 0.25, List.of())) {
                Distillation.Result result = run.train(0, samples, 1);

                double sampled = result.metrics().get("sampled_answers");
                assertThat(sampled).isBetween(25.0, 75.0);
                assertThat(result.loss().targetCount()).isEqualTo((long) (sampled * NEW_TOKENS + (200 - sampled) * 2));
            }
        });
    }

    @Test
    void aStudentMaySampleRowsThatTheTeacherLacks() {
        OnDevice.run(library -> {
            try (Distillation run =
                    onPolicy(library, TEACHER.toBuilder().vocabSize(8).build(), 1, List.of())) {
                assertThat(run.train(0, rows(List.of(example(4)), 1), 1).loss().sum())
                        .isFinite()
                        .isPositive();
            }
        });
    }

    @Test
    void barePromptsAreValidatedByTheirDivergence() {
        int[] samples = rows(List.of(example(4), example(6)), 1);
        OnDevice.run(library -> {
            try (Distillation other = onPolicy(library, TEACHER, 1, List.of());
                    Distillation same = onPolicy(library, STUDENT, 1, List.of())) {
                assertThat(other.greedyDivergence(samples)).isPositive();
                assertThat(same.greedyDivergence(samples)).isZero();
            }
        });
    }
}

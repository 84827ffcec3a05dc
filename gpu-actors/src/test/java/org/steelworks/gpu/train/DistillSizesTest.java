package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.gpu.fixture.WholeResults.assertClose;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.DistillSetups;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.LayerModels;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.Tape.Value;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.model.Divergence;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.objective.DistillMetric;

/** Compares the loss and every gradient of distillation with {@link PlainModel}, for large and for rare micro-batches. */
class DistillSizesTest {
    private static final int VOCABULARY = LayerModels.VOCABULARY;
    private static final int ROW = 48;
    private static final int END = 3;
    private static final List<Integer> TEACHER_ENDS = List.of(5, 9, 11);
    private static final ModelSpec LLAMA = LayerModels.of(LayerType.FULL_ATTENTION).toBuilder()
            .hiddenSize(8)
            .heads(2, 1)
            .window(0)
            .tokenIds(-1, END)
            .blocks(BlockSpec.STANDARD)
            .build();
    private static final ModelSpec HYBRID =
            LayerModels.of(LayerType.LINEAR_ATTENTION, LayerType.SLIDING_ATTENTION).toBuilder()
                    .tokenIds(-1, END)
                    .build();
    private static final ModelSpec CAPPED =
            LayerModels.carried().toBuilder().tokenIds(-1, END).build();

    /** The students, teachers and losses. Each has its own path through the kernels of the head. */
    enum Lesson {
        FORWARD_KL_OF_A_LARGER_VOCABULARY,
        JENSEN_SHANNON_OF_A_SMALLER_VOCABULARY,
        MOVED_ENDS_WITH_AN_ADAPTER,
        MOVED_ENDS_WITH_THE_REVERSE_KL,
        CAPPED_LOGITS_OF_BOTH_MODELS;

        ModelSpec student() {
            return switch (this) {
                case FORWARD_KL_OF_A_LARGER_VOCABULARY -> LLAMA;
                case JENSEN_SHANNON_OF_A_SMALLER_VOCABULARY -> TinyModels.tied(HYBRID);
                case MOVED_ENDS_WITH_AN_ADAPTER -> LLAMA.withLora(LoraSpec.allLinear(LLAMA, 2, 3));
                case MOVED_ENDS_WITH_THE_REVERSE_KL -> TinyModels.tied(LLAMA);
                case CAPPED_LOGITS_OF_BOTH_MODELS -> CAPPED;
            };
        }

        DistillSpec distill(double onPolicy) {
            return switch (this) {
                case FORWARD_KL_OF_A_LARGER_VOCABULARY -> spec(HYBRID, VOCABULARY + 6, 0, onPolicy);
                case JENSEN_SHANNON_OF_A_SMALLER_VOCABULARY ->
                    spec(TinyModels.tied(LLAMA), VOCABULARY - 4, 0.3, onPolicy);
                case MOVED_ENDS_WITH_AN_ADAPTER ->
                    spec(HYBRID, VOCABULARY - 4, 0.3, onPolicy).withTeacherEnds(TEACHER_ENDS);
                case MOVED_ENDS_WITH_THE_REVERSE_KL ->
                    spec(HYBRID, VOCABULARY + 6, 1, onPolicy).withTeacherEnds(TEACHER_ENDS);
                case CAPPED_LOGITS_OF_BOTH_MODELS -> spec(TinyModels.tied(CAPPED), VOCABULARY + 6, 0.3, onPolicy);
            };
        }

        private static DistillSpec spec(ModelSpec teacher, int vocabSize, double beta, double onPolicy) {
            return new DistillSpec(
                            teacher.toBuilder().vocabSize(vocabSize).build(),
                            0.7,
                            beta,
                            1.5,
                            onPolicy,
                            20,
                            List.of(END))
                    .withAnswerEnds(List.of(END));
        }
    }

    private final Random random = new Random(1);

    private int[] tokens(int count) {
        return random.ints(count, 0, VOCABULARY).toArray();
    }

    private int[] example(int prompt, int answer) {
        return Examples.of(tokens(prompt), tokens(answer));
    }

    private static RunSetup setup(Lesson lesson, RunKind kind, double onPolicy) {
        return DistillSetups.of(kind, lesson.student(), lesson.distill(onPolicy), TrainSpec.Precision.FP32, 1);
    }

    /** The 2,070 targets take three chunks of the head, and the last has 11 of the 16 pieces. */
    @ParameterizedTest
    @EnumSource
    void shouldDistillThreeChunksOfTargets(Lesson lesson) {
        List<int[]> examples = Stream.generate(() -> example(3, 45)).limit(46).toList();

        withRun(setup(lesson, RunKind.SFT, 0), run -> run.check("rows", Examples.padded(ROW, examples), examples));
    }

    @ParameterizedTest
    @EnumSource
    void shouldDistillMicroBatchesOfRareShapes(Lesson lesson) {
        int[] prefix = tokens(20);
        int[] bare = example(9, 0);
        int[] twoTurns = Examples.concat(example(2, 3), tokens(4), new int[] {MarkedToken.target(7)}, tokens(2));
        List<int[]> shared = IntStream.of(1, 28, 2)
                .mapToObj(length -> Examples.of(prefix, tokens(length)))
                .toList();
        List<int[]> packed = List.of(bare, example(1, 1), twoTurns, example(1, 0), example(5, 19));

        withRun(setup(lesson, RunKind.SFT, 0), run -> {
            for (int targets : new int[] {1, 2, 15, 16, 17, 33, ROW - 1}) {
                List<int[]> alone = List.of(example(1, targets));
                run.check(targets + " targets", Examples.padded(ROW, alone), alone);
            }
            run.check("shared prefix", Examples.padded(ROW, shared), shared);
            run.check("equal rows", Examples.padded(ROW, List.of(twoTurns, twoTurns)), List.of(twoTurns, twoTurns));
            run.check("packed", Examples.concat(packed.toArray(int[][]::new)), packed);
            run.check(
                    "rows without targets",
                    Examples.padded(ROW, List.of(bare, twoTurns, new int[0], bare)),
                    List.of(twoTurns));
            run.check("no target", Examples.padded(ROW, List.of(bare)), List.of());
        });
    }

    /** In pretraining, the head gets every position, and masks those whose target is the padding token. */
    @ParameterizedTest
    @EnumSource
    void shouldIgnoreThePaddingOfPretrainingBlocks(Lesson lesson) {
        int padding = 1;
        List<int[]> blocks = Stream.generate(() -> tokens(ROW)).limit(45).toList();
        Arrays.fill(blocks.get(0), 20, ROW, padding);
        Arrays.fill(blocks.get(21), padding);
        List<int[]> examples = blocks.stream()
                .map(block -> IntStream.range(0, ROW)
                        .map(i -> i == 0 || block[i] == padding ? block[i] : MarkedToken.target(block[i]))
                        .toArray())
                .toList();
        RunSetup unpadded = setup(lesson, RunKind.PRETRAIN, 0);
        TrainSpec train = unpadded.train().withIgnoreIndex(padding);

        withRun(new RunSetup(unpadded.run(), unpadded.model(), train, ROW - 1, "", "", 1, 0, null), run -> {
            run.check("three chunks", Examples.padded(blocks), examples);
            run.check("one block", blocks.get(0), examples.subList(0, 1));
            run.check("only padding", blocks.get(21), List.of());
        });
    }

    /** The sampled answers outgrow their rows, so the examples take more than three passes. */
    @ParameterizedTest
    @CsvSource({
        "FORWARD_KL_OF_A_LARGER_VOCABULARY, 1",
        "JENSEN_SHANNON_OF_A_SMALLER_VOCABULARY, 0.5",
        "MOVED_ENDS_WITH_AN_ADAPTER, 0.5",
        "CAPPED_LOGITS_OF_BOTH_MODELS, 0.5"
    })
    void shouldSumThePassesOfSampledAnswers(Lesson lesson, double onPolicy) {
        List<List<int[]>> rows = List.of(
                List.of(example(4, 2), example(3, 0), example(7, 1), example(2, 2), example(5, 3), example(6, 0)),
                List.of(example(ROW - 4, 0)),
                List.of(example(1, 0), example(9, 4), example(3, 3), example(8, 0), example(2, 5)));
        int[] samples = Examples.padded(
                ROW,
                rows.stream()
                        .map(row -> Examples.concat(row.toArray(int[][]::new)))
                        .toList());

        withRun(setup(lesson, RunKind.SFT, onPolicy), run -> {
            List<int[]> trained = new ArrayList<>();
            List<int[]> validated = new ArrayList<>();
            for (int row = 0; row < rows.size(); row++) {
                for (int i = 0; i < rows.get(row).size(); i++) {
                    int[] given = rows.get(row).get(i);
                    boolean bare = Examples.targets(List.of(given)) == 0;
                    double uniform = (run.work.rollouts().seed(row, -1 - i) >>> 11) * 0x1p-53;
                    Sampling sampling =
                            new Sampling(1.5, 0, 1, 1, run.work.rollouts().seed(row, i));
                    trained.add(bare || uniform < onPolicy ? run.answered(given, sampling) : given);
                    if (bare) {
                        validated.add(run.answered(given, Sampling.GREEDY));
                    }
                }
            }
            assertThat(trained.stream().mapToInt(example -> example.length).sum())
                    .isGreaterThan(3 * ROW);

            run.check("sampled", samples, trained);
            assertClose(
                    "validation",
                    run.work
                            .greedyDivergence(samples, run.student.weights(), () -> false)
                            .value(),
                    run.plainSums(PlainModel.of(lesson.student()), validated, 1).divergence()
                            / Examples.targets(validated));
        });
    }

    /** Both heads are split into three or more blocks. */
    private static void withRun(RunSetup setup, Consumer<Run> body) {
        DistillSpec distill = setup.train().distill().orElseThrow();
        OnDevice.run(library -> {
            try (BoundModel student = BoundModel.of(library, split(setup.model()));
                    BoundModel teacher = BoundModel.of(library, split(distill.teacher()));
                    Rollouts rollouts = new Rollouts(student.decoder(), setup, 1)) {
                body.accept(new Run(
                        setup,
                        distill,
                        student,
                        new DistillWork(student.decoder(), setup, teacher.decoder(), teacher::weights, rollouts)));
            }
        });
    }

    private static ParameterTable split(ModelSpec model) {
        return ParameterTable.of(model, 8L * model.hiddenSize());
    }

    private record Run(RunSetup setup, DistillSpec distill, BoundModel student, DistillWork work) {
        /** Runs the micro-batch twice, as a leaf's first and as a later one, with scales whose sum is 1. */
        void check(String label, int[] samples, List<int[]> examples) {
            long targets = Examples.targets(examples);
            double factor = setup.traits().kind().isFineTuning() ? 1 : 1.0 / Math.max(1, targets);
            PlainModel plain = PlainModel.of(setup.model());
            Divergence.Sums sums = plainSums(plain, examples, factor);
            double sum = 0.3 * sums.crossEntropy() + 0.7 * sums.divergence();
            long[] indices = LongStream.range(0, samples.length / ROW).toArray();

            Map<String, double[]> gradients = student.gradients(buffers -> {
                for (GradientTarget target :
                        List.of(new GradientTarget(buffers, false, 0.25), new GradientTarget(buffers, true, 0.75))) {
                    List<Integer> finished = new ArrayList<>();
                    MicroBatchLoss loss =
                            work.run(indices, samples, student.weights(), target, finished::add, () -> false);
                    assertThat(finished)
                            .as(label)
                            .doesNotHaveDuplicates()
                            .hasSize(setup.model().layers() + 2);
                    assertThat(loss.targetCount()).as(label).isEqualTo(targets);
                    assertClose(
                            label,
                            new double[] {
                                loss.sum() * factor,
                                loss.value(),
                                loss.metricSums()[DistillMetric.CROSS_ENTROPY.ordinal()],
                                loss.metricSums()[DistillMetric.DIVERGENCE.ordinal()]
                            },
                            DoubleStream.of(sum, sum, sums.crossEntropy(), sums.divergence())
                                    .map(value -> value * factor)
                                    .toArray());
                }
            });
            assertClose(label, gradients, plain.gradients());
        }

        /** Also adds the gradients of the scaled loss to the student's. */
        Divergence.Sums plainSums(PlainModel plain, List<int[]> examples, double scale) {
            PlainModel teacher = PlainModel.of(distill.teacher());
            int shared = Math.min(VOCABULARY, distill.teacher().vocabSize());
            double[] sums = new double[2];
            for (int[] example : examples) {
                double[][] taught = teacher.logits(Arrays.stream(example)
                        .map(token -> Math.min(MarkedToken.id(token), shared - 1))
                        .toArray());
                plain.backward(plain.sumOverTargets(example, (i, logits) -> {
                    Value crossEntropy =
                            logits.logSoftmax().at(MarkedToken.id(example[i])).times(-1);
                    Value divergence = divergence(
                            logits.slice(0, shared).times(1 / 1.5).logSoftmax(),
                            plain.constant(teacherLogits(Arrays.copyOf(taught[i - 1], shared)))
                                    .logSoftmax());
                    sums[0] += crossEntropy.values()[0];
                    sums[1] += divergence.values()[0];
                    return crossEntropy.times(0.3).plus(divergence.times(0.7)).times(scale);
                }));
            }
            return new Divergence.Sums(sums[0], sums[1]);
        }

        private double[] teacherLogits(double[] logits) {
            double[] tempered = Arrays.stream(logits).map(logit -> logit / 1.5).toArray();
            double lowest = Arrays.stream(tempered).min().orElseThrow();
            for (int end : distill.teacherEnds()) {
                tempered[END] = Math.log(Math.exp(tempered[END]) + Math.exp(tempered[end]));
                tempered[end] = lowest;
            }
            return tempered;
        }

        private Value divergence(Value logQ, Value logP) {
            double beta = distill.beta();
            if (beta == 0) {
                return kl(logP, logQ);
            }
            Value logM = logP.exp().times(beta).plus(logQ.exp().times(1 - beta)).log();
            Value divergence = beta == 1
                    ? kl(logQ, logP)
                    : kl(logP, logM).times(beta).plus(kl(logQ, logM).times(1 - beta));
            if (distill.teacherEnds().isEmpty()) {
                return divergence;
            }
            Value ending = kl(logP.at(END), logQ.at(END));
            Value continuing = kl(complement(logP.at(END)), complement(logQ.at(END)));
            return divergence.plus(ending.plus(continuing).times(beta));
        }

        private static Value complement(Value logProb) {
            return logProb.exp().times(-1).plus(1).log();
        }

        private static Value kl(Value logP, Value logQ) {
            return logP.exp().times(logP.minus(logQ)).sum();
        }

        /** Replaces the answer with one that the plain model generates. */
        int[] answered(int[] example, Sampling sampling) {
            int[] prompt = Arrays.stream(example)
                    .filter(token -> !MarkedToken.isTarget(token))
                    .map(MarkedToken::id)
                    .toArray();
            int limit = Math.min(distill.newTokens(), ROW - 1 - prompt.length);
            return Examples.of(prompt, PlainModel.of(setup.model()).generate(prompt, sampling, limit, Set.of(END)));
        }
    }
}

package org.steelworks.core.spec;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The settings with which a run learns the next-token distributions of a frozen teacher. The loss of a trained token is
 * {@code (1 - weight) * cross-entropy + weight * divergence}.
 *
 * @param teacher the teacher's architecture
 * @param beta selects the generalized Jensen-Shannon divergence: 0 is the forward KL, and 1 the reverse KL
 * @param temperature divides the logits of both models in the divergence, and the student's when it samples
 * @param onPolicy the fraction of the examples whose last answer the student samples itself
 * @param newTokens the maximum length of a sampled answer
 * @param stopIds the tokens that end a sampled answer; empty until the run has encoded its examples
 * @param teacherEnds the tokens at which the teacher stops; empty until the run has stored it, and if an earlier release
 *     did
 * @param answerEnds the tokens with which a fine-tuned student can end an answer, first the one that it learns; empty
 *     until the run has encoded its examples, and if an earlier release did
 * @param source the teacher as the recipe names it: a path or {@code stages.N}. For a prepared run, it is the Hugging
 *     Face folder with the teacher's weights
 */
@RecordBuilder
public record DistillSpec(
        ModelSpec teacher,
        double weight,
        double beta,
        double temperature,
        double onPolicy,
        int newTokens,
        List<Integer> stopIds,
        List<Integer> teacherEnds,
        List<Integer> answerEnds,
        String source)
        implements DistillSpecBuilder.With {
    private static final Pattern STAGE = Pattern.compile("stages\\.([0-9]{1,9})");

    public DistillSpec {
        stopIds = List.copyOf(stopIds);
        teacherEnds = List.copyOf(teacherEnds);
        answerEnds = List.copyOf(answerEnds);
    }

    /** Creates the settings of a run that is not prepared. */
    public DistillSpec(
            ModelSpec teacher,
            double weight,
            double beta,
            double temperature,
            double onPolicy,
            int newTokens,
            List<Integer> stopIds,
            String source) {
        this(teacher, weight, beta, temperature, onPolicy, newTokens, stopIds, List.of(), List.of(), source);
    }

    /** Creates the settings for a teacher whose weights are not in a folder. */
    public DistillSpec(
            ModelSpec teacher,
            double weight,
            double beta,
            double temperature,
            double onPolicy,
            int newTokens,
            List<Integer> stopIds) {
        this(teacher, weight, beta, temperature, onPolicy, newTokens, stopIds, "");
    }

    /** Returns N if a teacher is named as {@code stages.N}, the model of a pipeline's stage. */
    public static OptionalInt stageOf(String source) {
        Matcher stage = STAGE.matcher(source);
        return stage.matches() ? OptionalInt.of(Integer.parseInt(stage.group(1))) : OptionalInt.empty();
    }

    public DistillSpec withTeacher(ModelSpec model, String folder) {
        return with().teacher(model).source(folder).build();
    }

    /**
     * Returns the correction that makes the student stop where the teacher stops, if it needs one.
     *
     * @param kind in pretraining, the student's model has its end tokens
     */
    public Optional<EndTokenMove> endTokenMove(ModelSpec student, RunKind kind) {
        return EndTokenMove.of(
                teacherEnds,
                kind.isFineTuning() ? answerEnds : student.endIds(),
                Math.min(student.vocabSize(), teacher.vocabSize()));
    }

    public boolean samplesAnswers() {
        return onPolicy > 0;
    }
}

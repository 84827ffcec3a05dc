package org.steelworks.ops.workflow.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.workflow.train.RunRecord;

/** Runs {@code steel finetune --teacher} to its end. The short form is {@code TeacherPlanTest}. */
@Tag("long")
class TeacherSystemTest {
    @TempDir
    Path folder;

    private CliRun finetune(String out, Path student, Path teacher, Path data, Object... options) {
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of(
                                "finetune",
                                student,
                                "--teacher",
                                teacher,
                                "--data",
                                data,
                                "--out",
                                folder.resolve(out)),
                        Stream.of(options))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    private JsonNode summary(String out) throws IOException {
        return JSON.readTree(folder.resolve(out).resolve("summary.json").toFile());
    }

    /** The first student learns the answers despite a teacher that knows nothing, and then teaches the second one. */
    @Test
    void shouldDistilOnGivenAnswersAndOnBarePrompts() throws IOException {
        Path student = TinyModel.write(folder.resolve("student"));
        Path uniform = SparseModel.write(folder.resolve("uniform"), TeacherPlanTest.UNIFORM_TEACHER);
        Path answers = SampleData.QUESTIONS.writeTraining(folder, 60);

        CliRun given = finetune("given", student, uniform, answers, "--set=train.steps=60");

        JsonNode summary = summary("given");
        // The tolerance covers fp32 sums in another order.
        assertThat(summary.path("loss_teacher").asDouble()).isCloseTo(Math.log(512), within(1e-4));
        // The validation averages the means of its micro-batches, whose numbers of tokens differ.
        assertThat(summary.path("loss_before").asDouble())
                .isCloseTo(
                        RunRecord.read(folder.resolve("given/run"))
                                .validationLosses()
                                .get(0L),
                        within(0.05));
        assertThat(summary.path("loss_after").asDouble()).isLessThan(1);
        assertThat(summary.path("teacher_worse_after").asBoolean()).isTrue();
        assertThat(summary.at("/distill/weight").asDouble()).isEqualTo(0.1);
        assertThat(summary.path("answers").findValuesAsText("teacher")).hasSize(9);
        assertThat(given.out()).containsPattern("before +after +teacher").contains("The teacher is worse than the");
        assertThat(finetune("given", student, uniform, answers, "--set=train.steps=60", "--resume")
                        .out())
                .isEqualTo(given.out());

        Path prompts = TeacherPlanTest.writePrompts(folder.resolve("prompts.csv"), "prompt", "Parcel # came");
        CliRun sampled = finetune(
                "sampled",
                student,
                folder.resolve("given/model"),
                prompts,
                "--lora",
                "--set=train.steps=20",
                "--set=distill.new_tokens=6");

        summary = summary("sampled");
        assertThat(summary.path("divergence_after").asDouble())
                .isPositive()
                .isLessThan(summary.path("divergence_before").asDouble());
        assertThat(summary.has("exact_before")).isFalse();
        assertThat(sampled.out()).contains("  teacher:  ", "  divergence");
        assertThat(Files.readString(folder.resolve("sampled/run/metrics.jsonl")))
                .contains("sampled_answers");

        CliRun plan = CliRun.of("plan", folder.resolve("sampled/recipe.yaml"), "--json");
        // The tiny model has 126,080 parameters.
        assertThat(JSON.readTree(plan.out()).at("/memory_per_worker/teacher").asLong())
                .isEqualTo(4 * 126_080);
    }

    @Test
    void shouldNameATeacherThatDoesNotFitInThePlan() throws IOException {
        // Over 200 billion parameters.
        Path huge = SparseModel.write(
                folder.resolve("huge"), SparseModel.LLAMA_8B.replace("layers\": 32", "layers\": 1000"));
        TinyModel.write(folder.resolve("student"));
        SampleData.QUESTIONS.writeTraining(folder, 60);
        Path recipe = Files.writeString(
                folder.resolve("recipe.yaml"),
                "{kind: sft, model: {init: student}, distill: {teacher: huge}, data: {train: [{path: data.csv}]},"
                        + " train: {global_batch: 8, micro_batch: 8, precision: fp32}}");

        CliRun plan = CliRun.of("plan", recipe, "--workers=1");

        assertThat(plan.err()).contains("does not fit", "for the teacher " + huge, "use a smaller distill.teacher");
        assertThat(plan.exitCode()).isOne();
    }
}

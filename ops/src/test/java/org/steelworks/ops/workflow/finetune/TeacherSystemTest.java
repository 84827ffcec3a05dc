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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.EndingModel;
import org.steelworks.ops.cli.SparseModel;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.testkit.TinyModel;

/** Runs {@code steel finetune} with a teacher or added tokens. The short form is {@code TeacherPlanTest}. */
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
        // With one answer of one length in each, the validation's mean over micro-batches is the mean over tokens.
        Object[] options = {"--set=train.steps=60", "--set=data.packing=none", "--set=train.micro_batch=1", "--resume"};
        Files.writeString(answers, Files.readString(answers).replace("bad", "poor"));

        CliRun given = finetune("given", student, uniform, answers, options);

        JsonNode summary = summary("given");
        // The tolerance covers fp32 sums in another order.
        assertThat(summary.path("loss_teacher").asDouble()).isCloseTo(Math.log(512), within(1e-4));
        assertThat(summary.path("loss_before").asDouble())
                .isCloseTo(
                        RunRecord.read(folder.resolve("given/run"))
                                .validationLosses()
                                .get(0L),
                        within(1e-4));
        assertThat(summary.path("loss_after").asDouble()).isLessThan(1);
        assertThat(summary.path("teacher_worse_after").asBoolean()).isTrue();
        assertThat(summary.at("/distill/weight").asDouble()).isEqualTo(0.1);
        assertThat(summary.path("answers").findValuesAsText("teacher")).hasSize(9);
        assertThat(given.out()).containsPattern("before +after +teacher").contains("The teacher is worse than the");
        assertThat(finetune("given", student, uniform, answers, options).out()).isEqualTo(given.out());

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

    /** With a weight of 1, only the teacher tells the student where to end. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "question,answer|Say #,#y",
                "prompt|Say #",
                "text|Number # of this long list of parcels came early on a rainy Monday and had a ready reply"
            })
    void shouldStopWhereATeacherWithAnotherEndTokenStops(String header, String row) throws IOException {
        Path student = EndingModel.base(folder.resolve("student"), false);
        Path teacher = EndingModel.instruct(folder.resolve("teacher"));
        Path data = TeacherPlanTest.writePrompts(folder.resolve("rows.csv"), header, row);

        CliRun run = finetune(
                "out",
                student,
                teacher,
                data,
                "--set=train.steps=150",
                "--set=distill.weight=1",
                "--set=train.optimizer.lr=0.03");

        // The prompt ends with "y".
        JsonNode answer = Steel.json(
                "generate",
                "--model",
                folder.resolve("out/model"),
                "--prompt=Say",
                "--greedy",
                "--max-new-tokens=6",
                "--json");
        assertThat(answer.path("ids").toString()).isEqualTo("[259]");
        assertThat(run.out()).doesNotContain("no end token");
    }

    @Test
    void shouldLearnToAnswerWithAnAddedToken() throws IOException {
        Path extended = folder.resolve("extended");
        Path tokens = Files.writeString(folder.resolve("tokens.txt"), "good\nbad\n");
        Steel.ok("export", TinyModel.write(folder.resolve("start")), "--add-tokens", tokens, "--out", extended);

        Steel.ok(
                "finetune",
                extended,
                "--data",
                SampleData.QUESTIONS.writeTraining(folder, 60),
                "--out",
                folder.resolve("tuned"),
                "--set=train.steps=60",
                "--set=train.global_batch=8",
                "--set=data.packing=none");

        assertThat(summary("tuned").path("exact_after").asInt()).isEqualTo(9);
        // Each answer is one added token, the end token and a newline.
        assertThat(Steel.metric(folder.resolve("tuned/run"), 1, "learnt_tokens"))
                .isEqualTo(3 * 8);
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

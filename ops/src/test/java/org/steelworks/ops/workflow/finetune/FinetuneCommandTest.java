package org.steelworks.ops.workflow.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.testkit.TinyModel;

/** Tests that {@code steel finetune} rejects invalid input before training and leaves no output folder. */
class FinetuneCommandTest {
    @TempDir
    Path folder;

    private CliRun finetune(int rows, String rowTemplate, Object... options) throws IOException {
        String text = IntStream.range(0, rows)
                .mapToObj(i -> rowTemplate.replace("#", "" + i))
                .collect(Collectors.joining("\n", "question,answer\n", "\n"));
        Path data = Files.writeString(folder.resolve("rows.csv"), text);
        Path model = TinyModel.write(folder.resolve("model"));
        return CliRun.of(Stream.concat(
                        Stream.of("finetune", model, "--data", data, "--out", folder.resolve("out")),
                        Stream.of(options))
                .toArray());
    }

    private void assertRefused(CliRun run, String cause) {
        assertThat(run.err()).contains(cause);
        assertThat(run.exitCode()).isEqualTo(CommandFailure.USAGE);
        assertThat(folder.resolve("out")).doesNotExist();
    }

    @Test
    void shouldRejectUnknownOrConflictingDeviceOptions(@TempDir Path dir) {
        assertThat(CliRun.of("finetune", dir, "--data", dir, "--out", dir, "--device=gpu")
                        .err())
                .contains("give cpu or cuda");
        assertThat(CliRun.of("finetune", dir, "--data", dir, "--out", dir, "--device=cpu", "--set=train.device=cuda")
                        .err())
                .contains("give one of them");
    }

    @Test
    void shouldDescribeItsOwnDefaultsForOptionsThatOtherCommandsShare() {
        assertThat(help("finetune"))
                .contains("(default: train on this machine", "(default: chosen from the hardware and the data)")
                .doesNotContain("127.0.0.1:7600", "the recipe's maximum");
        assertThat(help("train")).contains("the recipe's maximum");
        assertThat(help("submit")).contains("127.0.0.1:7600");
    }

    private static String help(String command) {
        return CliRun.of(command, "--help").out().replaceAll("\\s+", " ");
    }

    @Test
    void shouldRefuseFewerThanTenExamples() throws IOException {
        assertRefused(finetune(9, "Say #,#"), "the data has 9 examples");
    }

    @Test
    void shouldRejectDataWhoseAnswersAreAllIdentical() throws IOException {
        assertRefused(finetune(20, "Is # a number?,yes"), "every example has the answer \"yes\"");
    }

    @Test
    void shouldRefuseExamplesLongerThanTheContext() throws IOException {
        assertRefused(finetune(20, "x".repeat(300) + "#,#"), "longer than the model's context of 256 tokens");
    }

    @Test
    void shouldRefuseAColumnThatDoesNotExist() throws IOException {
        assertRefused(finetune(20, "Say #,#", "--answer", "reply"), "reply");
    }

    @Test
    void shouldRejectThinkingModeIfTheChatTemplateLacksIt() throws IOException {
        assertThat(finetune(20, "Say #,#", "--thinking", "on").err()).contains("no thinking to turn on");
        assertThat(folder.resolve("out")).doesNotExist();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "rows.csv | | leaves too few to train on",
                "own.csv | de,fr~Haus,maison | rows of --validation are not valid",
                "own.csv | question,answer | --validation has no examples"
            })
    void shouldRefuseUnusableValidationData(String name, String text, String cause) throws IOException {
        Path file = Files.writeString(folder.resolve(name), text == null ? "" : text.replace('~', '\n') + "\n");

        assertRefused(finetune(20, "Say #,#", "--validation", file), cause);
    }

    @Test
    void shouldNotReplaceAUsersFiles() throws IOException {
        Path userFile = Files.writeString(
                Files.createDirectories(folder.resolve("out/split")).resolve("train.jsonl"), "mine");

        assertThat(finetune(20, "Say #,#").err()).contains("already exists");
        assertThat(userFile).hasContent("mine");
    }

    @Test
    void shouldGenerateTheOrdersExampleDatasetWithoutDuplicates() throws IOException {
        assertThat(CliRun.of("data", "example", "--task", "orders", folder).exitCode())
                .isZero();

        assertThat(Files.readAllLines(folder.resolve("orders.csv")))
                .hasSize(4001)
                .doesNotHaveDuplicates();
        assertThat(Files.readAllLines(folder.resolve("corrections-test.jsonl")))
                .hasSize(100)
                .doesNotContainAnyElementsOf(Files.readAllLines(folder.resolve("corrections.jsonl")));
    }

    @Test
    void shouldShowRolesAndAnExampleInADryRun() throws IOException {
        CliRun run = finetune(20, "Say #,#", "--dry-run");

        assertThat(run.err())
                .contains("Column question: prompt", "Column answer: answer", "so SFT")
                .containsPattern("(?s)Say ([0-9]+)<.*«\\1<");
        assertThat(run.exitCode()).isZero();
        assertThat(folder.resolve("out")).doesNotExist();
    }

    @Test
    void shouldReadOneColumnAsDocumentsOnRequest() throws IOException {
        assertThat(finetune(200, "The mill ground # sacks,#", "--dry-run", "--text-field=question")
                        .err())
                .contains("Column answer: unused", "continued pretraining", "| The mill ground");
    }

    @Test
    void shouldRefuseATextFieldThatDoesNotExist() throws IOException {
        assertRefused(finetune(20, "Say #,#", "--text-field=body"), "its columns are question, answer");
    }

    private static Request request(Path project, String... settings) {
        return new Request(
                project.resolve("model").toString(),
                List.of(project.resolve("rows.csv")),
                List.of(),
                Map.of(),
                List.of(),
                FinetuneRule.Method.AUTO,
                1,
                List.of(settings));
    }

    private OutputFolder planWithoutRecord(Path project) throws IOException {
        TinyModel.write(project.resolve("model"));
        Files.writeString(project.resolve("rows.csv"), "a,1");
        OutputFolder out = new OutputFolder(folder.resolve("out"));
        out.begin(request(project));
        Files.writeString(
                out.recipe(),
                "{kind: sft, model: {init: " + project.resolve("model")
                        + "}, data: {train: [{path: rows}]}, train: {global_batch: 8}}");
        return out;
    }

    @Test
    void shouldNoticeThatTheDataOfARunHasChanged() throws IOException {
        Path project = folder.resolve("project");
        OutputFolder out = planWithoutRecord(project);
        assertThat(ResumedRequest.of(request(project, "train.recompute_layers=1"), out)
                        .checkInputs())
                .as("a folder of an earlier release")
                .isEmpty();
        out.recordInputs(request(project));

        Files.writeString(project.resolve("rows.csv"), "a,1");
        assertThat(ResumedRequest.of(request(project), out).checkInputs()).isEmpty();
        Files.writeString(project.resolve("rows.csv"), "a,2");
        assertThat(ResumedRequest.of(request(project), out).checkInputs())
                .singleElement()
                .asString()
                .contains("rows.csv has changed");
    }

    @Test
    void shouldResumeWithMovedInputsAndSettingsThatChangeNoWeight() throws IOException {
        Path project = folder.resolve("project");
        OutputFolder out = planWithoutRecord(project);
        out.recordInputs(request(project));
        TinyModel.write(out.run().resolve("start"));
        Path moved = Files.move(project, folder.resolve("moved"));

        ResumedRequest resumed = ResumedRequest.of(request(moved, "train.recompute_layers=1"), out);

        assertThat(resumed.checkInputs()).isEmpty();
        assertThat(resumed.overrides())
                .containsExactly("train.recompute_layers=1", "model.init=\"" + moved.resolve("model") + "\"");
        assertThatThrownBy(() -> ResumedRequest.of(request(moved, "train.seed=1"), out))
                .hasMessageContaining("other options (--set was [] and is now [train.seed=1])");
        Files.writeString(moved.resolve("rows.csv"), "a,2");
        assertThatThrownBy(resumed::checkInputs).hasMessageContaining("rows.csv differs from");
    }

    @Test
    void shouldNameBothRewardCommandsWhenItRefusesAResume() throws IOException {
        OutputFolder out = new OutputFolder(folder.resolve("out"));
        Request planned = rewardedBy("python3", "/a/reward.py");
        out.begin(planned);
        out.recordInputs(planned);

        assertThat(ResumedRequest.of(rewardedBy("python3", "/b/reward.py"), out).planned())
                .isEqualTo(planned);
        assertThatThrownBy(() -> ResumedRequest.of(rewardedBy("/usr/bin/python3", "/a/reward.py"), out))
                .hasMessageContaining(
                        "(--reward was [python3, /a/reward.py] and is now [/usr/bin/python3, /a/reward.py])");
    }

    private static Request rewardedBy(String... command) {
        return new Request(
                "owner/model",
                List.of(),
                List.of(),
                Map.of(),
                List.of(command),
                FinetuneRule.Method.AUTO,
                1,
                List.of());
    }

    @Test
    void shouldReadTheTextFieldOfValidationDataToo() throws IOException {
        Path heldOut = Files.writeString(
                folder.resolve("own.csv"),
                "question,topic,intent\n"
                        + "The barn is full,a,x\nThe cart is gone,b,x\nThe hay is dry,a,y\nThe loaf is warm,b,y\n");

        assertThat(finetune(
                                200,
                                "The mill ground # sacks,#",
                                "--dry-run",
                                "--text-field=question",
                                "--validation",
                                heldOut)
                        .err())
                .contains("continued pretraining");
    }
}

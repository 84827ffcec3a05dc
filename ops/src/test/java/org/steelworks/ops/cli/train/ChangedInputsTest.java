package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.jobs.pipeline.PipelineStages;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.EarlierAttempt;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.start.InitialModelCopy;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.TinyModel;

/** Tests how a resume recognizes a run's inputs. The runs are prepared, and their ledgers written, without workers. */
class ChangedInputsTest {
    private static final String ROW = "{\"prompt\": \"Tide?\", \"answer\": \"High.\"}\n";
    private static final String SFT = "{kind: sft, model: {init: ./model}, data: {train: [{path: rows.jsonl}]},"
            + " train: {global_batch: 1, micro_batch: 1}}";
    private static final String GRPO = SFT.replace(
            "kind: sft,", "kind: grpo, grpo: {prompt_tokens: 200, new_tokens: 4, reward: {command: [sh, reward.sh]}},");

    @TempDir
    private Path root;

    private Path project;

    @BeforeEach
    void writeProject() throws IOException {
        project = root.resolve("project");
        TinyModel.write(project.resolve("model"));
        write("rows.jsonl", ROW);
        write("reward.sh", "while read -r line; do echo 1; done");
    }

    private Path write(String name, String text) throws IOException {
        Files.createDirectories(project.resolve(name).getParent());
        return Files.writeString(project.resolve(name), text);
    }

    private Path run() {
        return project.resolve("run");
    }

    private Recipe recipe(String text, String... overrides) {
        return RunRecipes.reader()
                .forRun(run())
                .read(text, "recipe", project, new Overrides(List.of(overrides), Map.of()));
    }

    private static void prepare(Recipe recipe, Path run) throws IOException {
        RunSpec.Training prepared = TuningRun.prepare(recipe.training(), Files.createDirectories(run));
        InitialModelCopy.saveConfig(prepared.model().spec(), run);
        Files.writeString(run.resolve(RunFolder.RECIPE), "# recipe digest a\n" + recipe.resolvedYaml());
    }

    private static void recordStep(Path run, int step) throws IOException {
        Files.writeString(run.resolve("ledger.jsonl"), "{\"step\":" + step + "}\n");
    }

    private void start(String text, String... overrides) throws IOException {
        prepare(recipe(text, overrides), run());
        recordStep(run(), 1);
    }

    private List<String> resume(String text, String... overrides) throws IOException {
        String resolved = recipe(text, overrides).resolvedYaml();
        assertThat(FolderRecipe.mismatchError(run(), resolved, RunRecipes.reader()))
                .isNull();
        return RunInputs.accept(resolved, run(), false);
    }

    /** Changes one bit, and neither the size nor the modification time. */
    private static Path changeWeights(Path model) throws IOException {
        Path file = model.resolve("model.safetensors");
        FileTime modified = Files.getLastModifiedTime(file);
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 4] ^= 1;
        Files.setLastModifiedTime(Files.write(file, bytes), modified);
        return model;
    }

    @Test
    void shouldResumeWithTheSameContentUnderAnyPathOrWithoutTheOriginals() throws IOException {
        start(GRPO);
        project = Files.move(project, root.resolve("moved"));
        assertThat(resume(GRPO)).isEmpty();

        Files.move(project.resolve("reward.sh"), project.resolve("judge.sh"));
        write("set/train.jsonl", ROW);
        write("set/README.md", "not data");
        Path asRun = TinyModel.writeRun(project.resolve("other"), 1);
        RunTokenizer.copy(project.resolve("model"), asRun);
        String renamed = GRPO.replace("reward.sh", "judge.sh");
        assertThat(resume(renamed, "model.init=./other@1", "data.train=[{path: set}]"))
                .isEmpty();

        Disk.delete(project.resolve("model"));
        Files.delete(project.resolve("rows.jsonl"));
        assertThat(resume(renamed)).isEmpty();
    }

    @Test
    void shouldNameEachInputThatWasEditedInPlace() throws IOException {
        start(SFT);
        assertThat(resume(SFT)).isEmpty();
        changeWeights(project.resolve("model"));
        write("rows.jsonl", ROW.replace("High", "Ebbs"));
        write("model/chat_template.jinja", "{{ messages[0].content }}");
        write(
                "model/config.json",
                Files.readString(project.resolve("model/config.json")).replace("256", "512"));

        assertThat(resume(SFT, "data.template=qwen"))
                .satisfiesExactly(
                        model ->
                                assertThat(model).startsWith("model.init " + project.resolve("model") + " has changed"),
                        config -> assertThat(config).startsWith("the configuration of model.init"),
                        template -> assertThat(template).contains("chat template"),
                        rows -> assertThat(rows).contains("rows.jsonl has changed"));
        assertThat(RunInputs.accept(recipe(SFT).resolvedYaml(), run(), true))
                .as("no access check has covered the model")
                .singleElement()
                .asString()
                .contains("rows.jsonl");
    }

    @Test
    void shouldNameEachInputThatCannotBeRead() throws IOException {
        start(GRPO);
        Recipe recipe = recipe(GRPO);
        write("model/tokenizer.json", "damaged");
        Files.delete(project.resolve("reward.sh"));
        Files.createDirectory(project.resolve("reward.sh"));

        assertThat(RunInputs.accept(recipe.resolvedYaml(), run(), false))
                .satisfiesExactly(
                        tokenizer -> assertThat(tokenizer).contains("tokenizer", "cannot be read"),
                        reward -> assertThat(reward).contains("sh reward.sh cannot be read"));
        write("model/model.safetensors", "damaged");
        assertThat(RunInputs.accept(recipe.resolvedYaml(), run(), false).get(0))
                .startsWith("model.init " + project.resolve("model") + " cannot be read");

        Files.delete(run().resolve("ledger.jsonl"));
        assertThat(EarlierAttempt.discardIfOutdated(recipe, run(), false))
                .as("the folder has the only readable copy")
                .isFalse();
    }

    @Test
    void shouldRefuseOtherContentUnderAnotherPath() throws IOException {
        start(GRPO);
        changeWeights(TinyModel.write(project.resolve("v2/model")));
        write("v2/rows.jsonl", ROW + ROW);

        assertThatThrownBy(() -> resume(GRPO, "model.init=./v2/model"))
                .hasMessageContaining(
                        "model.init " + project.resolve("v2/model") + " differs from " + project.resolve("model"));
        assertThatThrownBy(() -> resume(GRPO, "data.train=[{path: v2/rows.jsonl}]"))
                .hasMessageContaining("v2/rows.jsonl differs from");
        assertThatThrownBy(() -> resume(GRPO, "data.train=[{path: mistyped.jsonl}]"))
                .hasMessageContaining("mistyped.jsonl cannot be compared");
        assertThatThrownBy(() -> resume(GRPO, "grpo.reward.command=[sh, reward.sh, --strict]"))
                .hasMessageContaining("grpo.reward.command");
    }

    @Test
    void shouldResumeAFolderWithoutARecord() throws IOException {
        start(SFT);
        Files.delete(run().resolve("examples/inputs.json"));
        write("v2/rows.jsonl", ROW + ROW);
        assertThat(resume(SFT)).isEmpty();
        assertThatThrownBy(() -> resume(SFT, "data.train=[{path: v2/rows.jsonl}]"))
                .hasMessageContaining("differs from");

        project = Files.move(project, root.resolve("moved"));
        assertThat(resume(SFT)).singleElement().asString().contains("rows.jsonl cannot be compared");
    }

    @Test
    void shouldReportAChangedRewardProgramUntilALaterStepIsRecorded() throws IOException {
        start(GRPO);
        write("reward.sh", "while read -r line; do echo 0; done");

        assertThat(resume(GRPO)).singleElement().asString().contains("sh reward.sh has changed after step 1");
        assertThat(resume(GRPO)).as("a crash may have lost the event").hasSize(1);
        recordStep(run(), 2);
        assertThat(resume(GRPO)).isEmpty();
    }

    @Test
    void shouldPrepareAFolderWithoutStepsAgainOnlyForOtherInputsOrSettings() throws IOException {
        prepare(recipe(SFT), run());
        assertThat(EarlierAttempt.discardIfOutdated(recipe(SFT), run(), false)).isFalse();
        assertThat(EarlierAttempt.discardIfOutdated(recipe(SFT, "data.sequence_length=200"), run(), false))
                .isTrue();

        prepare(recipe(SFT), run());
        write("rows.jsonl", ROW + ROW.replace("High", "Low"));
        assertThat(EarlierAttempt.discardIfOutdated(recipe(SFT), run(), false)).isTrue();
        prepare(recipe(SFT), run());
        assertThat(TuningRun.sampleCounts(run())).containsExactly(2L);

        recordStep(run(), 1);
        write("rows.jsonl", ROW);
        assertThat(EarlierAttempt.discardIfOutdated(recipe(SFT), run(), false)).isFalse();
    }

    @Test
    void shouldRefuseAStageWhoseStartingModelHasChanged() throws IOException {
        PipelineStages stages =
                new PipelineStages(recipe("{kind: pipeline, stages: [" + SFT + ", " + SFT + "]}"), run());
        Path first = TinyModel.writeRun(stages.folder(0), 1);
        RunTokenizer.copy(project.resolve("model"), first);
        prepare(stages.recipe(1, List.of()), stages.folder(1));
        recordStep(stages.folder(1), 1);
        stages.requireCurrentStart(1);

        changeWeights(first.resolve("model"));
        TinyModel.writeCheckpoints(first, 2);
        assertThatThrownBy(() -> stages.requireCurrentStart(1))
                .hasMessageContainingAll("stage 2-sft", "delete " + stages.folder(1));

        Disk.delete(first);
        stages.requireCurrentStart(1);
        Path file = write("pipeline.yaml", "{kind: pipeline, stages: [" + SFT + ", " + SFT + "]}");
        assertThat(CliRun.of("train", file, "--dir", run()).err()).contains("2-sft already holds a run");
    }
}

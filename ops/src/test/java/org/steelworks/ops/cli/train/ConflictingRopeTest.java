package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RopeSpec;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.OwnCorpus;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.replay.Replay;
import org.steelworks.ops.testkit.TinyModel;

/** A model whose {@code rope_scaling} makes transformers drop the {@code rope_theta} of its {@code rope_parameters}. */
class ConflictingRopeTest {
    private static final String EDIT = "Remove rope_scaling, and set rope_parameters to"
            + " {\"rope_type\":\"linear\",\"rope_theta\":300000.0,\"factor\":2}";
    private static final String REST = ", data: {train: [{path: rows.jsonl}], sequence_length: 128},"
            + " train: {steps: 1, global_batch: 1, micro_batch: 1}}";

    private static final Replay.Listener SILENT = new Replay.Listener() {
        @Override
        public void note(String message) {}

        @Override
        public void onProgress(long done, long total) {}
    };

    @TempDir
    private Path folder;

    private Path run;
    private Path model;

    @BeforeEach
    void writeProject() throws IOException {
        run = Files.createDirectory(folder.resolve("run"));
        TinyModel.write(folder.resolve("plain"));
        model = TinyModel.write(folder.resolve("both"));
        OwnCorpus.edit(model.resolve("config.json"), config -> {
            config.remove("rope_theta");
            config.putObject("rope_parameters").put("rope_type", "default").put("rope_theta", 3e5);
            config.putObject("rope_scaling").put("rope_type", "linear").put("factor", 2);
        });
        Files.writeString(folder.resolve("rows.jsonl"), "{\"prompt\": \"Tide?\", \"completion\": \"Low.\"}\n");
    }

    private Recipe recipe(String start) {
        return RunRecipes.reader().forRun(run).read(start + REST, "recipe", folder, new Overrides(List.of(), Map.of()));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{kind: sft, model: {init: ./both}",
                "{kind: pretrain, model: {config: both/config.json}",
                "{kind: sft, model: {init: ./plain}, distill: {teacher: ./both}",
                "{kind: dpo, model: {init: ./plain}, dpo: {reference: ./both}"
            })
    void shouldRefuseTheFileInANewRun(String start) {
        Recipe recipe = recipe(start);

        assertThatThrownBy(() -> RunOrigin.prepare(recipe, run, false, SILENT))
                .hasMessageContainingAll(model.resolve("config.json").toString(), EDIT);
    }

    @Test
    void shouldRefuseTheFileBeforeFinetunePlans() {
        assertThat(Steel.expectFailure("finetune", model, "--data", folder.resolve("rows.jsonl"), "--dry-run"))
                .contains(EDIT);
    }

    @Test
    void shouldWarnWhenACommandLoadsTheModel() {
        CliRun export = CliRun.of("export", model, "--out", folder.resolve("export"));

        assertThat(export.exitCode()).as(export.err()).isZero();
        assertThat(export.err()).contains(EDIT);
        assertThat(CliRun.of("export", folder.resolve("export"), "--out", folder.resolve("again"))
                        .err())
                .doesNotContain("rope_scaling");
    }

    @Test
    void shouldKeepTheModelOfAStoredRun() throws IOException {
        Recipe first = recipe("{kind: sft, model: {init: ./both}");
        TuningRun.prepare(first.training(), run);
        Files.writeString(run.resolve(RunFolder.RECIPE), "# recipe digest a\n" + first.resolvedYaml());
        Files.writeString(run.resolve("ledger.jsonl"), "{\"step\":1}\n");

        Recipe resumed = recipe("{kind: sft, model: {init: ./both}");
        RunOrigin.prepare(resumed, run, false, SILENT);

        assertThat(TuningRun.prepare(resumed.training(), run).model().spec().rope())
                .isEqualTo(RopeSpec.linear(3e5, 2));
    }
}

package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.huggingface.InitialModelOrigin;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.transfer.upload.UploadStore;

/** Tests that a run copies its inputs before the first step, and finds the copies later. */
class RunInputSnapshotTest {
    private static final String WEIGHTS = "model.safetensors";
    private static final Path ORIGINAL = TinyModel.golden("raw_raw/" + WEIGHTS);

    @TempDir
    private Path folder;

    private Path base;

    @BeforeEach
    void writeInputs() throws IOException {
        base = TinyModel.write(folder.resolve("models/base"));
        Files.writeString(folder.resolve("rows.jsonl"), "{\"instruction\": \"Tide?\", \"output\": \"High.\"}\n");
    }

    private Recipe readRecipe(Object init, Path run) {
        String text = "{kind: sft, model: {init: " + init + "}, lora: {rank: 2}, data: {train: [{path: rows.jsonl}]},"
                + " train: {global_batch: 1, micro_batch: 1}}";
        return RunRecipes.reader().forRun(run).read(text, "recipe", folder, Overrides.none());
    }

    /** Creates a LoRA run folder with tokenized rows, a recipe, one ledger entry and a checkpoint. */
    private Path createRun(Path init, String name) throws IOException {
        Path run = Files.createDirectories(folder.resolve(name));
        Recipe recipe = readRecipe(init, run);
        RunSpec.Training prepared = TuningRun.prepare(recipe.training(), run);
        Disk.delete(run.resolve(RunTokenizer.FOLDER));
        TinyLora.writeRun(run, Path.of(prepared.model().init()), 1);
        Files.writeString(
                run.resolve(RunFolder.RECIPE),
                "# recipe digest " + RunData.recipeDigestOf(prepared, run) + "\n" + recipe.resolvedYaml());
        try (StepLedgerFile ledger = StepLedgerFile.open(new DirectoryStore(run), "")) {
            Fingerprint fingerprint =
                    CheckpointLocation.find(run).checkpoint().manifest().facts().fingerprint();
            ledger.begin(new Chapter(2, 0, fingerprint, "other threads"));
        }
        return run;
    }

    private static Path initialWeights(Path run) {
        return run.resolve("start").resolve(WEIGHTS);
    }

    private static void flipWeightBit(Path model) throws IOException {
        byte[] bytes = Files.readAllBytes(model.resolve(WEIGHTS));
        bytes[bytes.length - 4] ^= 1;
        Files.write(model.resolve(WEIGHTS), bytes);
    }

    private String exportedBaseModelPath(Path run, String name) throws IOException {
        Steel.ok("export", run, "--adapter", "--out", folder.resolve(name));
        return Steel.JSON
                .readTree(folder.resolve(name).resolve("adapter_config.json").toFile())
                .path("base_model_name_or_path")
                .asText();
    }

    @Test
    void shouldShareOneBaseModelCopyThatIsIndependentOfTheOriginal() throws IOException {
        Path first = createRun(base, "first");
        Path second = createRun(base, "second");
        assertThat(exportedBaseModelPath(first, "before"))
                .isEqualTo(base.toRealPath().toString());
        try (ModelImport original = ModelImport.open(base);
                ModelImport copy = ModelImport.open(second.resolve("start"))) {
            assertThat(copy.identity())
                    .as("equal identities let a server load the base model once")
                    .isEqualTo(original.identity());
        }

        flipWeightBit(base);

        assertThat(Files.isSameFile(initialWeights(first), initialWeights(second)))
                .isTrue();
        assertThat(initialWeights(first)).hasSameBinaryContentAs(ORIGINAL);
        assertThat(initialWeights(createRun(base, "third"))).hasSameBinaryContentAs(base.resolve(WEIGHTS));
        assertThat(exportedBaseModelPath(first, "after"))
                .isEqualTo(first.resolve("start").toRealPath().toString());
    }

    @Test
    void anUploadedBaseIsLinkedAndOutlivesItsUpload() throws IOException {
        Path upload = TinyModel.write(UploadStore.folderOf(folder, "token").resolve("0".repeat(32)));
        Path run = createRun(upload, "run");
        assertThat(Files.isSameFile(initialWeights(run), upload.resolve(WEIGHTS)))
                .isTrue();

        Disk.delete(upload);

        Steel.ok("export", run, "--out", folder.resolve("merged"));
    }

    @Test
    void shouldNotTreatADeletedRelativePathAsAHubName() throws IOException {
        Path run = Files.move(createRun(base, "run"), folder.resolve("moved"));
        Disk.delete(base);

        Recipe recipe = readRecipe("models/base", run);

        assertThat(recipe.training().model().init())
                .isEqualTo(run.resolve("start").toString());
        assertThat(recipe.resolvedYaml()).contains(base.toString()).doesNotContain(run.toString());
    }

    @Test
    void shouldCopyInputsAgainIfNoStepWasTrained() throws IOException {
        Path run = Files.createDirectories(folder.resolve("run"));
        TuningRun.prepare(readRecipe(base, run).training(), run);
        Disk.delete(run.resolve(TuningRun.FOLDER));
        flipWeightBit(base);
        Files.writeString(base.resolve("vocab.json"), "\n", StandardOpenOption.APPEND);

        TuningRun.prepare(readRecipe(base, run).training(), run);

        assertThat(initialWeights(run)).hasSameBinaryContentAs(base.resolve(WEIGHTS));
        assertThat(run.resolve("tokenizer/vocab.json")).hasSameBinaryContentAs(base.resolve("vocab.json"));
    }

    @Test
    void shouldCopyTheBaseModelIntoALegacyRunOnlyIfUnchanged() throws IOException {
        Path run = createRun(base, "run");
        Path rows = run.resolve("examples/rows.json");
        Files.writeString(rows, Files.readString(rows).replace(run + "/start", base.toString()));
        Disk.delete(run.resolve("start"));
        Files.delete(run.resolve(InitialModelOrigin.FILE));

        flipWeightBit(base);
        TuningRun.prepare(readRecipe(base, run).training(), run);
        assertThat(initialWeights(run)).doesNotExist();

        flipWeightBit(base);
        TuningRun.prepare(readRecipe(base, run).training(), run);
        assertThat(initialWeights(run)).hasSameBinaryContentAs(ORIGINAL);
    }

    @Test
    void shouldCopyTheMergedAdaptersOfAQloraModel() throws IOException {
        Path merged = folder.resolve("models/merged");
        Steel.ok(
                "export",
                TinyLora.writeRun(folder.resolve("qlora"), base, 1, LoraSpec.BaseFormat.NF4),
                "--out",
                merged);

        assertThat(createRun(merged, "run").resolve("start").resolve(MergedAdapterFile.FILE))
                .hasSameBinaryContentAs(merged.resolve(MergedAdapterFile.FILE));
    }
}

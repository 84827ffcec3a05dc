package org.steelworks.ops.run.export;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.start.RunLicence;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.TinyModel;

class ExportLicenceTest {
    private static final String METADATA =
            "license: other\nlicense_name: 'tide-research'\nlicense_link: >-\n  https://example.org/terms\n";
    private static final String TERMS = "For \"\"\" research only.\n";

    @TempDir
    private Path folder;

    private Path base;

    @BeforeEach
    void writeBase() throws IOException {
        base = TinyModel.write(folder.resolve("base"));
        String card = "\uFEFF---\ntags: [broken\n" + METADATA + "language:\n- en\n---\nlicense: apache-2.0\n";
        Files.writeString(base.resolve("README.md"), card.replace("\n", "\r\n"));
        Files.writeString(base.resolve("LICENSE.txt"), TERMS);
        Files.writeString(base.resolve("USE_POLICY.md"), "Be kind.\n");
        Files.writeString(base.resolve("license.py"), "print()\n");
        Files.writeString(folder.resolve("sft.jsonl"), "{\"instruction\": \"Tide?\", \"output\": \"High.\"}\n");
    }

    @Test
    void shouldKeepTheLicenceInSafetensorsAndGgufExports() throws IOException {
        assertLicensed(export(base));

        Path gguf = export(base, "--format=gguf");
        assertThat(gguf)
                .content(StandardCharsets.ISO_8859_1)
                .containsSubsequence(
                        "general.license",
                        "other",
                        "general.license.name",
                        "tide-research",
                        "general.license.link",
                        "https://example.org/terms");
        assertThat(gguf.resolveSibling("Modelfile"))
                .content()
                .endsWith("LICENSE \"\"\"\nFor ''' research only.\n\"\"\"\nLICENSE \"\"\"\nBe kind.\n\"\"\"\n");
    }

    @Test
    void aFolderWithoutALicenceGetsNone() throws IOException {
        Path out = export(TinyModel.write(folder.resolve("plain")));

        assertThat(out.resolve("LICENSE")).doesNotExist();
        assertThat(out.resolve("README.md")).content().doesNotContain("license");
    }

    @Test
    void shouldInheritTheLicenceThroughRunsAfterTheBaseIsDeleted() throws IOException {
        Path first = run("first", "base");
        assertLicensed(export(first));
        Path second = run("second", "first");
        Disk.delete(base);
        Disk.delete(first);

        assertLicensed(second.resolve("start"));
        assertLicensed(export(second.resolve("checkpoints/step-00000001")));
        Path adapter = export(second, "--adapter");
        assertLicensed(adapter);
        assertLicensed(export(adapter));
    }

    @Test
    void shouldFindAnUncopiedLicenceViaTheRecipeUnlessAccessIsRestricted() throws IOException {
        Path first = run("first", "base");
        Path second = run("second", "first");
        Disk.delete(first.resolve(RunLicence.FOLDER));
        Disk.delete(second.resolve(RunLicence.FOLDER));

        assertLicensed(export(second));
        assertThat(RunLicence.find(second, ModelImport.readSpec(base), true)).isEmpty();
        Disk.delete(base);
        assertThat(CliRun.of("export", second, "--out", folder.resolve("out")).err())
                .contains("states no licence");
        assertThat(folder.resolve("out/README.md")).content().doesNotContain("license");
    }

    @Test
    void shouldExportBothAdapterAndBaseLicences() throws IOException {
        Path adapter = TinyLora.writeAdapter(folder.resolve("adapter"), base, 1);
        Files.writeString(adapter.resolve("README.md"), "---\nlicense: apache-2.0\n---\n");
        Files.writeString(adapter.resolve("LICENSE.txt"), "Name the author.");

        for (Path model : new Path[] {adapter, run("next", "adapter")}) {
            Path out = export(model);
            assertLicensed(out);
            assertThat(out.resolve("ADAPTER_LICENSE.txt")).hasContent("Name the author.");
        }
    }

    @Test
    void aHugeLicenceFileIsRefused() throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(base.resolve("NOTICE").toFile(), "rw")) {
            file.setLength(17 << 20);
        }

        assertThat(CliRun.of("export", base, "--out", folder.resolve("out")).err())
                .contains("NOTICE", "at most 16 MiB");
        assertThat(folder.resolve("out")).doesNotExist();
    }

    /** Prepares a run as training does, and gives it a random checkpoint. */
    private Path run(String name, String init) throws IOException {
        Path file = Files.writeString(
                folder.resolve(name + ".yaml"),
                "{kind: sft, model: {init: " + init + "}, lora: {rank: 4}, data: {train: [{path: sft.jsonl}],"
                        + " sequence_length: 128}, train: {steps: 1, global_batch: 1, micro_batch: 1}}");
        Recipe recipe = RunRecipes.reader().read(file, Overrides.none());
        Path dir = Files.createDirectories(folder.resolve(name));
        RunOrigin.prepare(recipe, dir, true, null);
        Path initialModel =
                Path.of(TuningRun.prepare(recipe.training(), dir).model().init());
        Files.writeString(dir.resolve(RunFolder.RECIPE), recipe.resolvedYaml());
        Disk.delete(dir.resolve(RunTokenizer.FOLDER));
        return TinyLora.writeRun(dir, initialModel, 1);
    }

    private Path export(Path model, String... options) throws IOException {
        Path out = Files.createTempDirectory(folder, "export").resolve("model");
        CliRun run = CliRun.of(Stream.concat(Stream.of("export", model, "--out", out), Stream.of(options))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return out;
    }

    private static void assertLicensed(Path out) {
        assertThat(out.resolve("README.md"))
                .content()
                .startsWith("---\n" + METADATA + "library_name")
                .doesNotContain("apache");
        assertThat(out.resolve("LICENSE.txt")).hasContent(TERMS);
        assertThat(out.toFile().list()).contains("USE_POLICY.md").doesNotContain("LICENSE", "license.py");
    }
}

package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.huggingface.Nf4Source;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.Thinking;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelChoice;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.testkit.TinyModel;

/** Tests that all commands agree about the base of a QLoRA adapter. {@code LoraGoldenTest} compares it with peft. */
class QloraCommandsTest {
    @TempDir
    private Path folder;

    private Path base;
    private Path run;

    @BeforeEach
    void writeRun() throws IOException {
        base = TinyModel.write(folder.resolve("base"));
        run = TinyLora.writeRun(folder.resolve("run"), base, 1, LoraSpec.BaseFormat.NF4);
    }

    private Path export(String name, Object... arguments) {
        Steel.ok(Stream.concat(Stream.of("export", "--out", folder.resolve(name)), Stream.of(arguments))
                .toArray());
        return folder.resolve(name);
    }

    private static float[] logits(Path model, ModelDevice device) throws IOException {
        try (LanguageModel loaded = LanguageModel.load(model, null, device)) {
            return loaded.nextTokenLogits(new int[] {5, 9, 200}, () -> false);
        }
    }

    private static float[] logits(Path model) throws IOException {
        return logits(model, ModelDevice.cpu(1));
    }

    private static double distance(float[] first, float[] second) {
        return IntStream.range(0, first.length)
                .mapToDouble(i -> Math.abs(first[i] - second[i]))
                .max()
                .orElseThrow();
    }

    @Test
    void shouldUseTheQuantizedBaseForARunAndEachExport() throws IOException {
        Path adapter = export("adapter", run, "--adapter");
        Path merged = export("merged", run);
        Path unquantized = TinyLora.writeRun(folder.resolve("lora"), base, 1);

        // A loaded LoRA model must not lend its packed base.
        try (LanguageModel other = LanguageModel.load(unquantized, null, ModelDevice.cpu(1))) {
            assertThat(distance(logits(run), other.nextTokenLogits(new int[] {5, 9, 200}, () -> false)))
                    .isGreaterThan(0.01);
        }
        float[] expected = logits(run);
        assertThat(logits(adapter)).isEqualTo(expected);
        // Merging, and libtorch's order of sums, round in fp32.
        assertThat(logits(merged)).containsExactly(expected, within(1e-4f));
        assertThat(logits(export("mean", merged, "--average-with", adapter))).containsExactly(expected, within(1e-4f));
        ModelDevice libtorch = new ModelDevice(Placement.HOST_APART, 1, TrainSpec.Precision.FP32);
        assertThat(logits(adapter, libtorch)).containsExactly(expected, within(1e-4f));
        assertThat(merged.resolve("README.md")).content().contains("NF4");
        assertThat(adapter.resolve("README.md")).content().contains(base.toString(), "NF4", "BitsAndBytesConfig");
    }

    /** The logits of a model as the base of another QLoRA run, on the CPU decoder and with libtorch. */
    private static void assertSurvivesQuantizing(Path model, float tolerance) throws IOException {
        float[] expected = logits(model);
        for (Placement placement : List.of(Placement.HOST, Placement.HOST_APART)) {
            try (LanguageModel quantized = LanguageModel.load(
                    new ModelChoice(model, null, null, Thinking.AUTO, true),
                    new ModelDevice(placement, 1, TrainSpec.Precision.FP32))) {
                assertThat(quantized.nextTokenLogits(new int[] {5, 9, 200}, () -> false))
                        .as("%s on %s", model, placement)
                        .containsExactly(expected, within(tolerance));
            }
        }
    }

    @Test
    void shouldKeepWhatQloraHasLearntWhenAnyFormOfItIsQuantizedAgain() throws IOException {
        Path merged = export("merged", run);
        Path second = TinyLora.writeRun(folder.resolve("second"), merged, 2, LoraSpec.BaseFormat.NF4);
        Path unquantized = TinyLora.writeRun(folder.resolve("lora"), merged, 3);
        Path tokens = Files.writeString(folder.resolve("tokens.txt"), "lighthouse\n");

        for (Path model : List.of(
                run,
                merged,
                export("adapter", run, "--adapter"),
                export("second-merged", second),
                export("lora-merged", unquantized),
                export("mean", second, "--average-with", unquantized, "--average-with", merged),
                export("edited", second, "--layers=0,2", "--add-tokens", tokens))) {
            // Subtracting the adapters rounds each block's scale in fp32.
            assertSurvivesQuantizing(model, 1e-3f);
        }
        assertThat(export("second-adapter", second, "--adapter").resolve("README.md"))
                .content()
                .contains("Do not quantize")
                .doesNotContain("BitsAndBytesConfig");
        assertThat(export("plain", TinyLora.writeRun(folder.resolve("plain-lora"), base, 1))
                        .resolve(MergedAdapterFile.FILE))
                .doesNotExist();
    }

    @Test
    void shouldNameMergedAdaptersThatAreDamagedForeignOrMissing() throws IOException {
        Path merged = export("merged", run);
        Path second = TinyLora.writeRun(folder.resolve("second"), merged, 2, LoraSpec.BaseFormat.NF4);
        Path file = merged.resolve(MergedAdapterFile.FILE);
        Path pruned = export("pruned", run, "--layers=0");

        Files.copy(file, pruned.resolve(MergedAdapterFile.FILE), StandardCopyOption.REPLACE_EXISTING);
        assertThat(Steel.expectFailure("export", pruned, "--out", folder.resolve("copy")))
                .contains(MergedAdapterFile.FILE, "no place for model.layers.1");

        Files.write(file, Arrays.copyOf(Files.readAllBytes(file), (int) Files.size(file) - 1));
        assertThatThrownBy(() -> logits(second)).hasMessageContainingAll(MergedAdapterFile.FILE, "export or copy");
        assertThat(logits(merged)).isNotEmpty();

        Files.delete(file);
        assertThatThrownBy(() -> logits(second)).hasMessageContaining("is for another base model");
    }

    @Test
    void shouldRecognizeAnotherBaseAndAnUnknownFormat() throws IOException {
        Path adapter = export("adapter", run, "--adapter");
        Path record = adapter.resolve(PeftConfig.BASE_FILE);
        String recorded = Files.readString(record);

        Files.writeString(record, recorded.replace("nf4", "fp3"));
        assertThatThrownBy(() -> logits(adapter)).hasMessageContainingAll(PeftConfig.BASE_FILE, "newer version");

        Files.writeString(record, recorded.replace("digest\" : \"", "digest\" : \"0"));
        for (Placement placement : List.of(Placement.HOST, Placement.HOST_APART)) {
            assertThatThrownBy(() -> logits(adapter, new ModelDevice(placement, 1, TrainSpec.Precision.FP32)))
                    .hasMessageContaining("is for another base model");
        }
    }

    @Test
    void shouldReadAnyRangeOfAQuantizedMatrix() throws IOException {
        try (ModelImport files = ModelImport.open(base)) {
            String name = "model.layers.0.mlp.up_proj.weight";
            Parameter matrix = files.table().find(name);
            ByteBuffer expected = AlignedBuffers.allocate(DType.F32, matrix.length());
            files.read(matrix, 0, expected);
            expected.flip();
            Nf4.round(expected.asFloatBuffer());
            Random random = new Random(1);

            for (int i = 0; i < 100; i++) {
                int first = random.nextInt((int) matrix.length());
                int count = (int) Math.min(matrix.length() - first, random.nextInt(200));
                ByteBuffer range = ByteBuffer.allocate(count * Float.BYTES);
                new Nf4Source(files.table(), files).read(matrix, first, range);

                assertThat(range.flip()).isEqualTo(expected.slice(first * Float.BYTES, count * Float.BYTES));
            }
        }
    }

    @Test
    void shouldRefuseAModelThatIsAlreadyQuantized() throws IOException {
        Path config = base.resolve("config.json");
        Files.writeString(
                config,
                Files.readString(config).replaceFirst("\\{", "{\"quantization_config\": {\"load_in_4bit\": true},"));
        Path data = Files.writeString(
                folder.resolve("rows.csv"),
                "question,answer\n"
                        + IntStream.range(0, 30)
                                .mapToObj(i -> "Day " + i + ",fine\n")
                                .collect(Collectors.joining()));

        assertThat(Steel.expectFailure("finetune", base, "--qlora", "--data", data, "--dry-run"))
                .contains("use the model without quantization", "--qlora");
    }
}

package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.model.Parameter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.examples.QuickstartCorpus;
import org.steelworks.ops.testkit.TinyModel;

/** Tests {@code steel checkpoint} and {@code steel export} on checkpoints with known weights. */
class CheckpointCommandsTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path folder;

    private Path run;

    @BeforeEach
    void writeCheckpoints() throws IOException {
        run = TinyModel.writeRun(folder.resolve("run"), 10, 20);
    }

    @Test
    void shouldListAndInspectCheckpoints() throws IOException {
        assertThat(CliRun.of("checkpoint", "ls", run).out().lines())
                .hasSize(2)
                .allMatch(line -> line.contains("recipe-a"));
        JsonNode list = JSON.readTree(CliRun.of("checkpoint", "ls", run.resolve("checkpoints"), "--json")
                .out());
        assertThat(list.get(0).path("step").asLong()).isEqualTo(10);
        assertThat(list.get(1).path("applied_steps").asLong()).isEqualTo(19);
        JsonNode newest = JSON.readTree(CliRun.of("checkpoint", "inspect", run).out());
        assertThat(newest.path("step").asLong()).isEqualTo(20);
        assertThat(newest.path("model").path("hidden_size").asInt()).isEqualTo(64);
    }

    @Test
    void shouldComputeTheSpecifiedHash() throws IOException {
        assertThat(CliRun.of("checkpoint", "hash", run, "--step", 10).out().strip())
                .isEqualTo("sha256 " + expectedHash(10, false));
        assertThat(CliRun.of("checkpoint", "hash", run).out().strip()).isEqualTo("sha256 " + expectedHash(20, false));
        assertThat(CliRun.of("checkpoint", "hash", run, "--weights").out().strip())
                .isEqualTo("sha256 " + expectedHash(20, true));
    }

    @Test
    void shouldDetectACorruptCheckpoint() throws IOException {
        assertThat(CliRun.of("checkpoint", "verify", run).exitCode()).isZero();
        Path file = run.resolve("checkpoints/step-00000020/buckets-node-w0.safetensors");
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 7] ^= 4;
        Files.write(file, bytes);

        CliRun verify = CliRun.of("checkpoint", "verify", run);
        assertThat(verify.exitCode()).isEqualTo(1);
        assertThat(verify.out()).contains("step 10: ok").contains("step 20: damaged: ");
        CliRun hash = CliRun.of("checkpoint", "hash", run);
        assertThat(hash.out().strip()).isEqualTo("sha256 " + expectedHash(10, false));
        assertThat(hash.err()).contains("step 20 was skipped");
        assertThat(CliRun.of("checkpoint", "hash", run, "--step", 20).exitCode())
                .isEqualTo(1);
    }

    @Test
    void shouldRefuseAStepThatTheGivenCheckpointDoesNotHave() {
        CliRun hash = CliRun.of("checkpoint", "hash", run.resolve("checkpoints/step-00000020"), "--step", 10);

        assertThat(hash.exitCode()).isNotZero();
        assertThat(hash.err()).contains("step 20, not of step 10");
    }

    @Test
    void shouldReportMissingCheckpoints() {
        assertThat(CliRun.of("checkpoint", "hash", folder.resolve("none")).exitCode())
                .isEqualTo(4);
        CliRun step = CliRun.of("checkpoint", "verify", run, "--step", 15);
        assertThat(step.exitCode()).isEqualTo(4);
        assertThat(step.err()).contains("[10, 20]");
        for (String command : List.of("hash", "inspect")) {
            CliRun absent = CliRun.of("checkpoint", command, run, "--step", 99);
            assertThat(absent.exitCode()).as(command).isEqualTo(4);
            assertThat(absent.err()).contains("step-00000099").contains("[10, 20]");
        }
        for (String command : List.of("hash", "inspect", "verify")) {
            assertThat(CliRun.of("checkpoint", command, folder).exitCode())
                    .as(command)
                    .isEqualTo(4);
        }
        assertThat(CliRun.of("export", folder, "--out", folder.resolve("o")).exitCode())
                .isEqualTo(4);
    }

    @Test
    void shouldExportTheCheckpointWeights() throws IOException {
        Path out = folder.resolve("exported");
        CliRun export = CliRun.of("export", run, "--out", out, "--tokenizer", run);

        assertThat(export.exitCode()).as(export.err()).isNotZero();
        assertThat(export.err()).contains("there is neither tokenizer.json nor vocab.json with merges.txt");

        Path legacyTokenizerDir = folder.resolve("older");
        CliRun legacyTokenizerExport =
                CliRun.of("export", run, "--out", legacyTokenizerDir, "--tokenizer", TinyModel.tokenizer());
        assertThat(legacyTokenizerExport.exitCode())
                .as(legacyTokenizerExport.err())
                .isZero();
        assertThat(legacyTokenizerDir.resolve("vocab.json"))
                .hasSameBinaryContentAs(TinyModel.tokenizer().resolve("vocab.json"));
        assertThat(legacyTokenizerDir.resolve("merges.txt"))
                .hasSameBinaryContentAs(TinyModel.tokenizer().resolve("merges.txt"));

        CliRun plain = CliRun.of("export", run, "--out", out);
        assertThat(plain.exitCode()).as(plain.err()).isZero();
        assertThat(plain.out().strip()).isEqualTo(out.toString());
        try (ModelImport exported = ModelImport.open(out);
                ModelImport original = ModelImport.open(TinyModel.golden("raw_raw"))) {
            for (Parameter parameter : original.table().parameters()) {
                assertThat(TinyModel.weights(exported, parameter)).isEqualTo(TinyModel.weights(original, parameter));
            }
        }
        CliRun again = CliRun.of("export", run, "--out", out);
        assertThat(again.exitCode()).isEqualTo(2);
        assertThat(again.err()).contains("already exists");
        assertThat(CliRun.of("export", run, "--out", folder.resolve("h"), "--dtype", "float16")
                        .exitCode())
                .isEqualTo(2);
        assertThat(CliRun.of("export", folder.resolve("none"), "--out", out).exitCode())
                .isEqualTo(4);
    }

    @Test
    void shouldIncludeEvalScoresInTheModelCard() throws IOException {
        Path benchmark = Files.createDirectories(folder.resolve("exam/test"));
        Files.writeString(
                benchmark.resolve("arts.csv"), ",Question,A,B,C,D,Answer\n0,one,1,2,3,4,B\n1,two,1,2,3,4,A\n");
        CliRun before = CliRun.of("export", run, "--out", folder.resolve("before"));
        assertThat(before.exitCode()).as(before.err()).isZero();
        assertThat(folder.resolve("before/README.md")).content().contains("includes no evaluation results");

        CliRun eval = CliRun.of(
                "eval",
                "--model",
                run,
                "--tokenizer",
                TinyModel.tokenizer(),
                "--tasks",
                "cmmlu",
                "--data",
                benchmark.getParent(),
                "--out",
                folder.resolve("scores"),
                "--partial",
                "--json");
        assertThat(eval.exitCode()).as(eval.err()).isZero();
        double accuracy = JSON.readTree(eval.out())
                .path("scores")
                .path("cmmlu")
                .path("acc")
                .asDouble(-1);
        CliRun after = CliRun.of("export", run, "--out", folder.resolve("after"));
        assertThat(after.exitCode()).as(after.err()).isZero();
        assertThat(folder.resolve("after/README.md"))
                .content()
                .contains("| cmmlu | acc | " + String.format(java.util.Locale.ROOT, "%.4f", accuracy) + " |")
                .doesNotContain("no evaluation", "cmmlu_arts", "stderr");
    }

    @Test
    void shouldUseTheRecipesTokenizer() throws IOException {
        Path tokenizer = Files.createDirectories(folder.resolve("words"));
        for (String file : List.of("tokenizer.json", "tokenizer_config.json")) {
            try (InputStream in = QuickstartCorpus.class.getResourceAsStream("/quickstart/tokenizer/" + file)) {
                Files.copy(in, tokenizer.resolve(file));
            }
        }
        Files.writeString(
                run.resolve("recipe.resolved.yaml"),
                "# recipe digest recipe-a\nkind: pretrain\nmodel: {config: /gone.json, tokenizer: \"" + tokenizer
                        + "\"}\ndata: {train: [{path: /gone}]}\ntrain: {steps: 20, global_batch: 8}\n");

        for (Path from : List.of(run, run.resolve("checkpoints"), run.resolve("checkpoints/step-00000020"))) {
            CliRun export = CliRun.of("export", from, "--out", folder.resolve("o"));
            assertThat(export.exitCode()).isEqualTo(1);
            assertThat(export.err())
                    .as("the tokenizer is found but exceeds the model's vocabulary")
                    .contains(tokenizer.toString())
                    .contains("vocab_size 512");
        }
    }

    /** Computes the specified checkpoint hash directly from the model file. */
    private static String expectedHash(long step, boolean weightsOnly) throws IOException {
        MessageDigest digest = sha256();
        try (ModelImport model = ModelImport.open(TinyModel.golden("raw_raw"))) {
            List<Parameter> byName = new ArrayList<>(model.table().parameters());
            byName.sort(Comparator.comparing(Parameter::name));
            for (Parameter parameter : byName) {
                digest.update((parameter.name() + "\0").getBytes(StandardCharsets.UTF_8));
                digest.update(TinyModel.weights(model, parameter));
                if (!weightsOnly) {
                    digest.update(TinyModel.weights(model, parameter));
                    digest.update(TinyModel.doubled(TinyModel.weights(model, parameter)));
                }
            }
        }
        if (!weightsOnly) {
            ByteBuffer counters = ByteBuffer.allocate(16).order(ByteOrder.LITTLE_ENDIAN);
            digest.update(counters.putLong(step).putLong(step - 1).flip());
            digest.update(("{\"ledger\":{\"segments\":[]},\"next_sample\":" + step * 8 + "}")
                    .getBytes(StandardCharsets.UTF_8));
        }
        return HexFormat.of().formatHex(digest.digest());
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}

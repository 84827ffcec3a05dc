package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Shape;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

class GenerateCommandTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    @TempDir
    private Path folder;

    private Path model;

    @BeforeEach
    void writeModel() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
    }

    @Test
    void idsInputPrintsOneJsonObjectPerPrompt() throws IOException {
        Path ids = write("ids.json", "[[1,2,3],[4,5]]");
        CliRun run = CliRun.of(
                "generate", "--model", model, "--ids", ids, "--greedy", "--max-new-tokens", 4, "--ignore-eos");

        assertThat(run.exitCode()).as(run.err()).isZero();
        List<String> lines = run.out().lines().toList();
        assertThat(lines).hasSize(2);
        JsonNode second = JSON.readTree(lines.get(1));
        assertThat(second.path("prompt_ids").toString()).isEqualTo("[4,5]");
        assertThat(second.path("ids")).hasSize(4);
        assertThat(second.path("finish_reason").asText()).isEqualTo("length");
    }

    @Test
    void bf16RoundsTheLogitsAndOtherPrecisionsAreRefused() throws IOException {
        float[][] logits = new float[2][];
        for (TrainSpec.Precision precision : TrainSpec.Precision.values()) {
            try (LanguageModel loaded =
                    LanguageModel.load(model, null, new ModelDevice(Placement.HOST, 1, precision))) {
                logits[precision.ordinal()] = loaded.nextTokenLogits(new int[] {1, 2, 3}, () -> false);
            }
        }
        // bf16 has 8 bits, and these logits are of the order of 1
        assertThat(logits[1]).isNotEqualTo(logits[0]).containsExactly(logits[0], within(0.1f));

        CliRun refused = CliRun.of("generate", "--model", model, "--prompt", "a", "--precision", "fp16");
        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains("--precision fp16: give fp32 or bf16-mixed");
    }

    @Test
    void readsPromptIdsFromJsonJsonlAndSafetensors() throws IOException {
        String expectedOutput = ids(write("a.json", "[1, 2,\n 3]\n"));
        assertThat(ids(write("b.jsonl", "{\"ids\":[1,2,3]}\n"))).isEqualTo(expectedOutput);
        assertThat(ids(write("c.jsonl", "{\"input_ids\":[1,2,3]}\n\n{\"ids\":[1,2,3]}\n")))
                .isEqualTo(expectedOutput + expectedOutput);
        Path tensor = folder.resolve("t.safetensors");
        ByteBuffer int32Ids = ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN);
        int32Ids.putInt(1).putInt(2).putInt(3).flip();
        TensorFile.write(tensor, List.of(new HostTensor("input_ids", DType.I32, Shape.of(1, 3), int32Ids)));
        assertThat(ids(tensor)).isEqualTo(expectedOutput);
        ByteBuffer int64Ids = ByteBuffer.allocate(24).order(ByteOrder.LITTLE_ENDIAN);
        int64Ids.putLong(1).putLong(2).putLong(3).flip();
        TensorFile.write(tensor, List.of(new HostTensor("input_ids", DType.I64, Shape.of(3), int64Ids)));
        assertThat(ids(tensor)).isEqualTo(expectedOutput);
        int64Ids.putLong(0, 1L << 40);
        TensorFile.write(tensor, List.of(new HostTensor("input_ids", DType.I64, Shape.of(3), int64Ids)));
        assertThat(CliRun.of("generate", "--model", model, "--ids", tensor, "--greedy")
                        .err())
                .contains("input_ids holds 1099511627776");
        TensorFile.write(tensor, List.of(new HostTensor("ids", DType.I64, Shape.of(3), int64Ids)));
        assertThat(CliRun.of("generate", "--model", model, "--ids", tensor, "--greedy")
                        .err())
                .contains("a tensor input_ids of shape [S] or [prompts, S] is needed");
        assertThat(CliRun.of("generate", "--model", model, "--ids", write("d.json", "[1, \"x\"]"), "--greedy")
                        .err())
                .contains("d.json")
                .contains("id 1 is \"x\"");
        assertThat(CliRun.of("generate", "--model", model, "--ids", write("e.json", "[1, 2"), "--greedy")
                        .err())
                .contains("e.json");
        assertThat(CliRun.of("generate", "--model", model, "--ids", write("f.json", "[999]"), "--greedy")
                        .err())
                .contains("id 999")
                .contains("vocab_size 512");
        assertThat(CliRun.of("generate", "--model", model, "--ids", folder.resolve("none"))
                        .exitCode())
                .isEqualTo(4);
        CliRun tokenizer = CliRun.of("generate", "--model", model, "--prompt", "a", "--tokenizer", "/nowhere");
        assertThat(tokenizer.exitCode()).isEqualTo(4);
        assertThat(tokenizer.err()).contains("/nowhere: there is no such folder");
    }

    private String ids(Path file) {
        CliRun run = CliRun.of("generate", "--model", model, "--ids", file, "--greedy", "--max-new-tokens", 3);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    @Test
    void textIsStreamedToStandardOutput() throws IOException {
        CliRun text = CliRun.of(
                "generate",
                "--model",
                model,
                "--prompt",
                "hello",
                "--max-new-tokens",
                8,
                "--temperature",
                1,
                "--seed",
                3);
        CliRun json = CliRun.of(
                "generate",
                "--model",
                model,
                "--prompt",
                "hello",
                "--max-new-tokens",
                8,
                "--temperature",
                1,
                "--seed",
                3,
                "--json");
        CliRun input = CliRun.withInput(
                "hello",
                "generate",
                "--model",
                model,
                "--prompt",
                "-",
                "--max-new-tokens",
                8,
                "--temperature",
                1,
                "--seed",
                3);

        assertThat(text.exitCode()).as(text.err()).isZero();
        JsonNode object = JSON.readTree(json.out());
        assertThat(object.path("prompt_ids").toString()).isEqualTo("[258,111]");
        assertThat(text.out()).isEqualTo(object.path("text").asText() + System.lineSeparator());
        assertThat(input.out()).isEqualTo(text.out());
    }

    @Test
    void samplingDependsOnlyOnTheSeed() {
        Object[] first = {
            "generate",
            "--model",
            model,
            "--prompt",
            "ab",
            "--temperature",
            1,
            "--max-new-tokens",
            20,
            "--json",
            "--ignore-eos",
            "--seed",
            1
        };
        Object[] second = first.clone();
        second[second.length - 1] = 2;
        assertThat(CliRun.of(first).out()).isEqualTo(CliRun.of(first).out());
        assertThat(CliRun.of(first).out()).isNotEqualTo(CliRun.of(second).out());
    }

    @Test
    void stopsAfterAGivenToken() throws IOException {
        Path ids = write("ids.json", "[1,2,3]");
        JsonNode withoutStop =
                JSON.readTree(CliRun.of("generate", "--model", model, "--ids", ids, "--greedy", "--max-new-tokens", 9)
                        .out());
        int third = withoutStop.path("ids").get(2).asInt();
        JsonNode stopped = JSON.readTree(CliRun.of(
                        "generate",
                        "--model",
                        model,
                        "--ids",
                        ids,
                        "--greedy",
                        "--max-new-tokens",
                        9,
                        "--stop-id",
                        third)
                .out());
        assertThat(stopped.path("finish_reason").asText()).isEqualTo("stop_token");
        assertThat(stopped.path("ids").size()).isLessThanOrEqualTo(3);
        assertThat(stopped.path("ids").get(stopped.path("ids").size() - 1).asInt())
                .isEqualTo(third);
    }

    @Test
    void rejectsConflictingOrInvalidOptions() throws IOException {
        Path ids = write("ids.json", "[1]");
        assertThat(CliRun.of("generate", "--model", model, "--prompt", "a", "--greedy", "--top-k", 3)
                        .err())
                .contains("--greedy picks the most likely token");
        assertThat(CliRun.of("generate", "--model", model, "--ids", ids, "--chat")
                        .exitCode())
                .isEqualTo(2);
        assertThat(CliRun.of("generate", "--model", model, "--ids", ids, "--prompt", "a")
                        .exitCode())
                .isEqualTo(2);
        CliRun negative = CliRun.of("generate", "--model", model, "--prompt", "a", "--temperature", -1);
        assertThat(negative.exitCode()).isEqualTo(2);
        assertThat(negative.err()).contains("temperature -1.0");
        CliRun wrongTokenizer = CliRun.of(
                "generate",
                "--model",
                model,
                "--prompt",
                "a",
                "--tokenizer",
                TinyModel.home().resolve("data-actors/src/main/resources/quickstart/tokenizer"));
        assertThat(wrongTokenizer.exitCode()).isEqualTo(1);
        assertThat(wrongTokenizer.err()).contains("vocab_size 512").contains("own tokenizer");
        CliRun longPrompt = CliRun.of("generate", "--model", model, "--prompt", "x".repeat(300));
        assertThat(longPrompt.exitCode()).isEqualTo(2);
        assertThat(longPrompt.err()).contains("300 tokens").contains("max_position_embeddings is 256");
    }

    @Test
    void chatModeSucceeds() {
        CliRun run = CliRun.of(
                "generate",
                "--model",
                model,
                "--prompt",
                "hi",
                "--chat",
                "--system",
                "s",
                "--greedy",
                "--max-new-tokens",
                2);
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    private Path write(String name, String text) throws IOException {
        return Files.writeString(folder.resolve(name), text);
    }
}

package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests generation, SFT, DPO, GRPO and evaluation against transformers on SmolLM2-135M-Instruct, loaded by its hub
 * name, and a short fine-tuning of Granite. {@code tools/make_real_model_cases.py} computes the expected values. Run by {@code steel test --real}.
 */
@Tag("real")
class RealModelSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Path CASES = Path.of("src/test/resources/real").toAbsolutePath();
    private static final int SFT_STEPS = 6;
    /** A generous timeout that only guards against a hung command. */
    private static final Duration DEADLINE = Duration.ofMinutes(15);
    /**
     * The two implementations sum in different orders in fp32, and AdamW amplifies the rounding error of a near-zero
     * gradient into a full-size update. A wrong token, loss mask or learning rate changes the loss by more than 0.01.
     */
    private static final double LOSS_TOLERANCE = 2e-3;
    /** The tolerance for gradient norms of 10 to 50, in percent. The causes are the same as for the loss. */
    private static final double GRAD_NORM_TOLERANCE_PERCENT = 0.5;

    private static JsonNode expected;
    private static String model;

    @TempDir
    private Path folder;

    @BeforeAll
    static void readExpected() throws IOException {
        expected = JSON.readTree(CASES.resolve("expected.json").toFile());
        model = expected.path("model").asText();
    }

    @Test
    void greedyGenerationMatchesTransformersAndStopsAtEos() throws Exception {
        assertAnswer(model, expected.path("answer"));
    }

    @Test
    void sftMatchesTransformersSurvivesAKilledWorkerAndExportsALlama() throws Exception {
        TrainedRun reference = train("sft");
        assertStepMetrics(reference, expected.at("/sft/steps"));
        assertThat(generationCount(reference))
                .as("generations of the run without faults")
                .isEqualTo(1);

        TrainedRun killed = trainAndKillAWorker();
        assertThat(generationCount(killed)).isGreaterThan(1);
        killed.assertSameAs(reference, SFT_STEPS);
        assertStepMetrics(killed, expected.at("/sft/steps"));

        Path export = folder.resolve("export");
        steel("export", killed.dir(), "--out", export);
        JsonNode config = JSON.readTree(export.resolve("config.json").toFile());
        assertThat(config.path("model_type").asText()).isEqualTo("llama");
        assertThat(config.at("/architectures/0").asText()).isEqualTo("LlamaForCausalLM");
        assertThat(config.path("attention_bias").asBoolean()).isFalse();
        JsonNode answer = expected.at("/sft/answer");
        JsonNode eosIds =
                JSON.readTree(export.resolve("generation_config.json").toFile()).path("eos_token_id");
        assertThat(eosIds.isArray() ? eosIds : List.of(eosIds))
                .contains(answer.path("ids").get(answer.path("ids").size() - 1));
        assertAnswer(export, answer);
        Files.writeString(folder.resolve("stdin"), answer.path("question").asText() + "\n");
        assertThat(steel("chat", killed.dir(), "--greedy").strip())
                .isEqualTo(answer.path("text").asText());
    }

    @Test
    void dpoMatchesTransformers() throws Exception {
        assertStepMetrics(train("dpo"), expected.at("/dpo/steps"));
    }

    /** Only the greedy answer of the first validation can be compared with transformers, not the sampled answers. */
    @Test
    void grpoValidationMatchesTransformersAndThePolicyIsUpdated() throws Exception {
        TrainedRun run = train("grpo");

        List<JsonNode> steps = lines(run.dir().resolve("metrics.jsonl"));
        assertThat(steps).hasSize(2);
        JsonNode first = steps.get(0);
        assertThat(numericField(first, "validation_reward_before"))
                .as("reward.sh gives the length of the answer")
                .isEqualTo(expected.at("/grpo/validation_answer").asText().length());
        assertThat(numericField(first, "reward_std")).isPositive();
        assertThat(numericField(first, "grad_norm")).isPositive();
        assertThat(numericField(first, "kl"))
                .as("the policy equals the reference at the first step")
                .isZero();
        assertThat(numericField(steps.get(1), "kl")).isPositive();
        assertThat(generationCount(run)).isEqualTo(1);
    }

    @Test
    void evalLogLikelihoodsMatchTransformers() throws Exception {
        Path data = folder.resolve("data");
        Files.copy(
                CASES.resolve("astronomy_test.csv"),
                Files.createDirectories(data.resolve("mmlu/test")).resolve("astronomy_test.csv"));
        int block = expected.at("/eval/block").asInt();
        steel(
                "pack",
                "--in",
                CASES.resolve("text.jsonl"),
                "--tokenizer",
                model,
                "--block",
                block,
                "--out",
                data.resolve("ppl"));
        Path out = folder.resolve("scores");

        steel(
                "eval",
                "--model",
                model,
                "--tasks=mmlu,ppl",
                "--style=lm-eval",
                "--partial",
                "--limit=2",
                "--data",
                data,
                "--out",
                out);

        assertThat(numericField(samples(out, "ppl").get(0), "loss"))
                .isCloseTo(numericField(expected.path("eval"), "loss"), within(LOSS_TOLERANCE));
        List<JsonNode> questions = samples(out, "mmlu");
        JsonNode choiceLogprobs = expected.at("/eval/letters");
        assertThat(questions).hasSize(choiceLogprobs.size());
        for (int question = 0; question < choiceLogprobs.size(); question++) {
            for (int choice = 0; choice < 4; choice++) {
                assertThat(questions
                                .get(question)
                                .at("/filtered_resps/" + choice + "/0")
                                .asDouble())
                        .isCloseTo(choiceLogprobs.get(question).get(choice).asDouble(), within(LOSS_TOLERANCE));
            }
        }
    }

    /** Granite 4.0 runs on the general block. Twelve steps on short orders teach it the form of the answers. */
    @Test
    void graniteAnswersAsInTransformersAndLearnsTheOrders() throws Exception {
        String granite = expected.at("/granite/model").asText();
        assertAnswer(granite, expected.at("/granite/answer"));
        steel("data", "example", "--task", "orders", folder);
        List<String> rows = Files.readAllLines(folder.resolve("orders.csv"));
        Path heldOut = Files.write(folder.resolve("held-out.csv"), rows.subList(0, 9));
        List<String> trained = new ArrayList<>(rows.subList(9, 200));
        trained.add(0, rows.get(0));
        Path orders = Files.write(folder.resolve("orders.csv"), trained);
        Path out = folder.resolve("sft");

        steel(
                "finetune",
                granite,
                "--data",
                orders,
                "--validation",
                heldOut,
                "--out",
                out,
                "--lora",
                "--set=train.steps=12",
                "--set=train.global_batch=4",
                "--set=train.micro_batch=4");

        JsonNode summary = JSON.readTree(out.resolve("summary.json").toFile());
        assertThat(numericField(summary, "loss_after")).isLessThan(numericField(summary, "loss_before") / 4);
        String answer = steel(
                "generate", out.resolve("model"), "--chat", "--greedy", "--prompt", "Two small teas for Ada, to go.");
        assertThat(JSON.readTree(answer).path("name").asText()).as(answer).isEqualTo("Ada");
        steel("export", out.resolve("model"), "--format=gguf", "--dtype=q8_0", "--out", folder.resolve("cafe.gguf"));
        assertThat(folder.resolve("cafe.gguf")).isNotEmptyFile();
    }

    private void assertAnswer(Object modelArgument, JsonNode answer) throws Exception {
        String question = answer.path("question").asText();
        String limit = "--max-new-tokens=" + expected.path("max_new_tokens");
        JsonNode generated = JSON.readTree(steel(
                "generate", "--model", modelArgument, "--chat", "--greedy", "--json", limit, "--prompt", question));
        for (String field : List.of("prompt_ids", "ids", "text")) {
            assertThat(generated.path(field))
                    .as("%s of commit %s", field, expected.path("commit"))
                    .isEqualTo(answer.path(field));
        }
        assertThat(generated.path("finish_reason").asText()).isEqualTo("stop_token");
    }

    /** Compares every field that transformers computed. */
    private static void assertStepMetrics(TrainedRun run, JsonNode steps) throws IOException {
        List<JsonNode> metrics = lines(run.dir().resolve("metrics.jsonl"));
        assertThat(metrics).hasSize(steps.size());
        for (int step = 0; step < steps.size(); step++) {
            for (Map.Entry<String, JsonNode> field : steps.get(step).properties()) {
                var assertion = assertThat(numericField(metrics.get(step), field.getKey()))
                        .as("%s of step %s", field.getKey(), step + 1);
                if (field.getKey().equals("grad_norm")) {
                    assertion.isCloseTo(field.getValue().asDouble(), withinPercentage(GRAD_NORM_TOLERANCE_PERCENT));
                } else {
                    assertion.isCloseTo(field.getValue().asDouble(), within(LOSS_TOLERANCE));
                }
            }
        }
    }

    private TrainedRun train(String kind) throws Exception {
        TrainedRun run = new TrainedRun(folder.resolve(kind));
        steel("train", CASES.resolve(kind + ".yaml"), "--dir", run.dir(), "--workers", 1);
        return run;
    }

    private TrainedRun trainAndKillAWorker() throws Exception {
        TrainedRun run = new TrainedRun(folder.resolve("killed"));
        Process node = start("train", CASES.resolve("sft.yaml"), "--dir", run.dir(), "--workers", 2);
        try {
            await("the first step").atMost(DEADLINE).until(() -> run.steps() > 0 || !node.isAlive());
            List<ProcessHandle> workers = node.children().toList();
            assertThat(workers).as(Files.readString(folder.resolve("stderr"))).hasSize(2);
            workers.get(0).destroyForcibly();
            awaitSuccess(node);
        } finally {
            node.destroyForcibly();
        }
        return run;
    }

    /** Runs a command, which must succeed, and returns its standard output. */
    private String steel(Object... arguments) throws Exception {
        return awaitSuccess(start(arguments));
    }

    private Process start(Object... arguments) throws IOException {
        Path input = folder.resolve("stdin");
        return SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .redirectInput((Files.exists(input) ? input : Path.of("/dev/null")).toFile())
                .redirectOutput(folder.resolve("stdout").toFile())
                .redirectError(folder.resolve("stderr").toFile())
                .start();
    }

    private String awaitSuccess(Process process) throws Exception {
        try {
            boolean ended = process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS);
            assertThat(ended && process.exitValue() == 0)
                    .as("%s", Files.readString(folder.resolve("stderr")))
                    .isTrue();
            return Files.readString(folder.resolve("stdout"));
        } finally {
            process.destroyForcibly();
        }
    }

    private static long generationCount(TrainedRun run) throws IOException {
        return lines(run.dir().resolve("events.jsonl")).stream()
                .filter(event -> event.path("type").asText().equals("generation"))
                .count();
    }

    private static List<JsonNode> samples(Path out, String task) throws IOException {
        try (Stream<Path> files = Files.walk(out)) {
            return lines(files.filter(file -> file.getFileName().toString().startsWith("samples_" + task))
                    .findFirst()
                    .orElseThrow());
        }
    }

    private static double numericField(JsonNode line, String field) {
        assertThat(line.path(field).isNumber()).as("%s in %s", field, line).isTrue();
        return line.path(field).asDouble();
    }

    private static List<JsonNode> lines(Path file) throws IOException {
        List<JsonNode> lines = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            lines.add(JSON.readTree(line));
        }
        return lines;
    }
}

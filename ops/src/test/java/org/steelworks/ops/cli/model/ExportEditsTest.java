package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.io.Resources;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.cli.recipe.RecipeWarnings;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.testkit.TinyWrapper;
import org.steelworks.text.tokens.Tokenizer;

/** Tests {@code --layers}, {@code --average-with}, {@code --average-last} and {@code --add-tokens}. */
class ExportEditsTest {
    private static final String MATRIX = "model.layers.1.mlp.up_proj.weight";
    private static final String EMBEDDING = "model.embed_tokens.weight";
    private static final int WIDTH = 64;

    @TempDir
    private Path folder;

    private Path model;
    private Path out;
    private int exports;

    @BeforeEach
    void writeModel() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
    }

    @Test
    void allEditsCombineInEveryFormat() throws IOException {
        Path other = change(TinyModel.write(folder.resolve("other")), weight -> 3 * weight);
        Object[] edits = {model, "--average-with", other, "--layers", "0,2", "--add-tokens", tokens("<tide>\n")};

        assertThat(export(edits)).doesNotContain("warning");

        assertThat(out.resolve("config.json"))
                .content()
                .contains("\"num_hidden_layers\" : 2", "\"max_window_layers\" : 2", "\"vocab_size\" : 512");
        assertThat(weights(out, MATRIX)).isEqualTo(mean(MATRIX.replace('1', '2'), model, other));
        assertThat(out.resolve("README.md"))
                .content()
                .containsSubsequence(
                        "mean of 2 models",
                        "part 2: weights of other",
                        "layers 0,2, which are 2 of 3",
                        "1 token with the id 262",
                        "trust: unchecked");
        Path edited = out;
        export(edited, "--format=gguf", "--dtype=q8_0", "--name=m");
        Path inTwoSteps = out;
        export(Stream.concat(Stream.of(edits), Stream.of("--format=gguf", "--dtype=q8_0", "--name=m"))
                .toArray());
        // Only the header differs, because a plain folder has no trust.
        String expected = Files.readString(inTwoSteps, StandardCharsets.ISO_8859_1);
        assertThat(out)
                .content(StandardCharsets.ISO_8859_1)
                .contains("<tide>")
                .endsWith(expected.substring(expected.length() - 100_000));
    }

    @Test
    void aWrapperKeepsItsOtherParts() throws IOException {
        Path wrapper = TinyWrapper.write(folder.resolve("wrapper"));

        export(wrapper, "--layers=1", "--average-with", wrapper, "--add-tokens", tokens(numbered(251)));

        assertThat(TinyWrapper.otherParts(out)).isEqualTo(TinyWrapper.otherParts(wrapper));
        assertThat(ModelImport.readSpec(out).vocabSize()).isEqualTo(513);
        assertThat(weights(out, "model.layers.0.self_attn.q_proj.weight"))
                .isEqualTo(weights(wrapper, "model.layers.1.self_attn.q_proj.weight"));
    }

    @Test
    void theLastCheckpointsEndAtTheNamedStep() throws IOException {
        Path run = TinyModel.writeRun(folder.resolve("run"), 1);
        Path[] steps = {null, model, null, null};
        for (int step = 2; step <= 3; step++) {
            change(run.resolve("model"), weight -> weight + 0.01);
            TinyModel.writeCheckpoints(run, step);
            export(run);
            steps[step] = out;
        }

        export(run, "--average-last=2");
        assertThat(weights(out, MATRIX)).isEqualTo(mean(MATRIX, steps[3], steps[2]));
        assertThat(out.resolve("README.md")).content().contains("\n- step 3 of recipe", "part 2: step 2 of recipe");
        export("--model", run.resolve("checkpoints/step-00000002"), "--average-last=2");
        assertThat(weights(out, MATRIX)).isEqualTo(mean(MATRIX, steps[2], steps[1]));

        assertThat(refusal(run, "--average-last=4")).contains("only 3 checkpoints up to step 3");
        assertThat(refusal(run, "--average-last=0")).contains("from 1");
        assertThat(refusal(model, "--average-last=2")).contains("is not a run");
    }

    @Test
    void adaptersAreMergedBeforeTheMean() throws IOException {
        Path run = TinyLora.writeRun(folder.resolve("run"), model, 1);
        Path peft = TinyLora.writeAdapter(folder.resolve("peft"), model, 2);
        export(run);
        Path mergedRun = out;
        export(peft);
        Path mergedPeft = out;

        export(model, "--average-with", run, "--average-with", peft);

        assertThat(weights(out, MATRIX)).isEqualTo(mean(MATRIX, model, mergedRun, mergedPeft));
        assertThat(refusal(run, "--adapter", "--layers=0")).contains("leave out --adapter");
    }

    @Test
    void theMeanHasTheWorstTrustAndEveryLicence() throws IOException {
        Path other = TinyModel.write(folder.resolve("other"));
        Files.writeString(other.resolve("README.md"), "---\nlicense: other\n---\n- trust: doubtful\n");
        Files.writeString(other.resolve("LICENSE"), "Research only.");
        Files.writeString(model.resolve("README.md"), "---\nlicense: mit\n---\n");
        Files.writeString(model.resolve("LICENSE"), "Anything.");

        assertThat(refusal(model, "--average-with", other)).contains("doubtful", "--allow-doubtful");
        assertThat(export(model, "--average-with", other, "--average-with", model, "--allow-doubtful"))
                .contains("other is doubtful", "another licence");

        assertThat(out.resolve("README.md")).content().contains("license: mit", "\n- trust: doubtful", "\"other\"");
        assertThat(out.resolve("LICENSE")).hasContent("Anything.");
        assertThat(out.resolve("PART2_LICENSE")).hasContent("Research only.");
    }

    @Test
    void modelsThatDoNotBelongTogetherAreRefusedOrGetAWarning() throws IOException {
        Random random = new Random(1);
        Path other = change(TinyModel.write(folder.resolve("other")), weight -> random.nextGaussian());
        replace(other.resolve("config.json"), "1000000.0", "500.0");
        replace(other.resolve("tokenizer_config.json"), "\"eos_token\": \"<|im_end|>\",", "");
        assertThat(export(model, "--average-with", other)).contains("share no start", "differ in rope_theta");

        replace(other.resolve("tokenizer_config.json"), "<|im_start|>", "<|user|>");
        assertThat(refusal(model, "--average-with", other))
                .contains("different tokenizers: token 260 is \"<|im_start|>\" in the first and \"<|user|>\"");

        export(model, "--layers=0-1");
        assertThat(refusal(model, "--average-with", out)).contains("different shapes: model.layers.2.");
    }

    @Test
    void aTokenThatWouldDecodeToOtherTextIsRefused() throws IOException {
        assertThat(refusal(model, "--add-tokens", tokens("xq\ncafé\n"))).contains("Remove their lines: \"café\"");
        assertThat(out).doesNotExist();
    }

    @Test
    void newTokensStartAsTheMeanOfTheirPieces() throws IOException {
        String err = export(model, "--add-tokens", tokens("\uFEFFxq\r\n\nxq\nz\n<|im_end|>\n 北京\ncafe\n"));

        assertThat(err).contains("vocabulary: \"xq\", \"z\", \"<|im_end|>\"");
        try (Tokenizer tokenizer = Tokenizer.open(out)) {
            assertThat(tokenizer.encode("zxq 北京<|im_end|>")).containsExactly('z', 262, 263, 261);
            assertThat(tokenizer.decode(new int[] {262, 263}, true)).isEqualTo("xq 北京");
        }
        for (String name : List.of(EMBEDDING, "lm_head.weight")) {
            float[] before = weights(model, name);
            float[] after = weights(out, name);
            for (int i = 0; i < WIDTH; i++) {
                before[262 * WIDTH + i] = (float) (((double) before['x' * WIDTH + i] + before['q' * WIDTH + i]) / 2);
            }
            System.arraycopy(after, 263 * WIDTH, before, 263 * WIDTH, 2 * WIDTH);
            assertThat(after).isEqualTo(before);
        }
    }

    @Test
    void aTokenizerJsonGrowsAfterTheTokensOfItsConfiguration() throws IOException {
        export(model, "--add-tokens", tokens(numbered(4096 - 262)));
        Path large = out;
        Path tokenizer = Files.createDirectory(folder.resolve("words"));
        Files.write(
                tokenizer.resolve("tokenizer.json"),
                Resources.bytes(Tokenizer.class, "/quickstart/tokenizer/tokenizer.json"));
        ObjectNode config = JSON.createObjectNode();
        config.putObject("added_tokens_decoder").putObject("4096").put("content", "<audio>");
        JSON.writeValue(tokenizer.resolve("tokenizer_config.json").toFile(), config);

        export(large, "--tokenizer", tokenizer, "--add-tokens", tokens("<tide>"));

        assertThat(ModelImport.readSpec(out).vocabSize()).isEqualTo(4098);
        assertThat(out.resolve("tokenizer_config.json")).content().containsSubsequence("\"4097\"", "<tide>");
        try (Tokenizer before = Tokenizer.open(tokenizer);
                Tokenizer after = Tokenizer.open(out)) {
            assertThat(after.encode("<audio><tide>")).containsExactly(4096, 4097);
            assertThat(after.encode("The tide is high.")).isEqualTo(before.encode("The tide is high."));
        }
    }

    @Test
    void specialTokensFollowTheOrdinaryOnes() throws IOException {
        Path special = Files.writeString(folder.resolve("special.txt"), "<|turn|>\n<|im_end|>\n");

        String err = export(model, "--add-special-tokens", special, "--add-tokens", tokens("xq \nyq"));

        assertThat(err)
                .contains("trailing spaces, which belong to their tokens: \"xq \".", "vocabulary: \"<|im_end|>\"");
        try (Tokenizer tokenizer = Tokenizer.open(out)) {
            int[] ids = tokenizer.encode("xq yq<|turn|>");
            assertThat(ids).containsExactly(262, 263, 264);
            assertThat(tokenizer.decode(ids, true)).isEqualTo("xq yq");
        }
        assertThat(JSON.readTree(out.resolve("tokenizer_config.json").toFile()).get("additional_special_tokens"))
                .extracting(token -> token.asText())
                .endsWith("<|turn|>");
        assertThat(refusal(model, "--add-special-tokens", special, "--add-tokens", tokens("a<|turn|>")))
                .contains("line 1", "contains the special token \"<|turn|>\"");
        assertThat(refusal(model, "--add-special-tokens", folder.resolve("none")))
                .contains("--add-special-tokens", "no such file");
    }

    @Test
    void anAbsurdlyLongTokenIsRefused() throws IOException {
        assertThat(refusal(model, "--add-tokens", tokens("xq\n" + "word, ".repeat(1000))))
                .contains("line 2", "6,000 characters")
                .hasSizeLessThan(500);
    }

    @Test
    void wrongFilesAndLayersAreRefused() throws IOException {
        assertThat(refusal(model, "--add-tokens", folder.resolve("none"))).contains("no such file");
        assertThat(refusal(model, "--add-tokens", tokens("\nz\n"))).contains("no new token");
        assertThat(refusal(model, "--add-tokens", tokens("xq\n.<|im_end|>"))).contains("line 2", "special token");
        assertThat(refusal(model, "--add-tokens", Files.write(folder.resolve("latin"), new byte[] {-23})))
                .contains("not UTF-8");
        assertThat(refusal(model, "--layers=1-3")).contains("choose from 0-2");
        assertThat(refusal(model, "--layers=1,0")).contains("--layers", "ascending order");
    }

    @Test
    void loraGetsAWarningUntilTheAddedRowsAreTrained() throws IOException {
        export(model, "--add-tokens", tokens("<tide>"));
        export(out, "--add-tokens", tokens("<ebb>"), "--dtype=bfloat16");
        export(TinyLora.writeRun(folder.resolve("run"), out, 1));

        assertThat(planWarnings(out, 2)).contains("adapter cannot train the rows of the starting model's 2 added");
        assertThat(planWarnings(out, 0)).doesNotContain("added");
        assertThat(planWarnings(change(out, weight -> 0.99 * weight), 2)).doesNotContain("added");
    }

    private String planWarnings(Path init, int rank) throws IOException {
        Files.writeString(folder.resolve("sft.jsonl"), "{\"instruction\": \"Tide?\", \"output\": \"High.\"}\n");
        Path recipe = Files.writeString(
                folder.resolve("sft.yaml"),
                "{kind: sft, model: {init: " + init + "}, lora: {rank: " + rank
                        + "}, data: {train: [{path: sft.jsonl}],"
                        + " sequence_length: 128}, train: {steps: 1, global_batch: 1, micro_batch: 1}}");
        StringWriter warnings = new StringWriter();
        RecipeWarnings.print(
                RunRecipes.reader().read(recipe, Overrides.none()),
                "",
                JSON.createObjectNode(),
                new PrintWriter(warnings));
        return warnings.toString();
    }

    private CliRun run(Object... arguments) {
        out = folder.resolve("export" + exports++).resolve("out");
        return CliRun.of(Stream.concat(Stream.of("export", "--out", out), Stream.of(arguments))
                .toArray());
    }

    /** Exports to a new {@link #out}, and returns the messages. */
    private String export(Object... arguments) {
        CliRun run = run(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.err();
    }

    private String refusal(Object... arguments) {
        CliRun run = run(arguments);
        assertThat(run.exitCode()).as(run.err()).isNotZero();
        assertThat(out).doesNotExist();
        return run.err();
    }

    private Path tokens(String text) throws IOException {
        return Files.writeString(folder.resolve("tokens.txt"), text);
    }

    private static String numbered(int count) {
        return IntStream.range(0, count).mapToObj(number -> "<" + number + ">").collect(Collectors.joining("\n"));
    }

    private static void replace(Path file, String text, String replacement) throws IOException {
        Files.writeString(file, Files.readString(file).replace(text, replacement));
    }

    /** Changes every weight of a folder in fp32. */
    private static Path change(Path model, DoubleUnaryOperator change) throws IOException {
        Path file = model.resolve("model.safetensors");
        ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = Long.BYTES + (int) bytes.getLong(0); at < bytes.limit(); at += Float.BYTES) {
            bytes.putFloat(at, (float) change.applyAsDouble(bytes.getFloat(at)));
        }
        Files.write(file, bytes.array());
        return model;
    }

    private static float[] weights(Path model, String name) throws IOException {
        try (ModelImport opened = ModelImport.open(model)) {
            FloatBuffer stored = TinyModel.weights(opened, opened.table().find(name))
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .asFloatBuffer();
            float[] values = new float[stored.remaining()];
            stored.get(values);
            return values;
        }
    }

    private static float[] mean(String name, Path... models) throws IOException {
        float[] mean = weights(models[0], name);
        double[] sums = new double[mean.length];
        for (Path model : models) {
            float[] values = weights(model, name);
            Arrays.setAll(sums, i -> sums[i] + values[i]);
        }
        for (int i = 0; i < mean.length; i++) {
            mean[i] = (float) (sums[i] / models.length);
        }
        return mean;
    }
}

package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.OwnCorpus.END;
import static org.steelworks.ops.cli.OwnCorpus.PADDING;
import static org.steelworks.ops.cli.OwnCorpus.START;
import static org.steelworks.ops.cli.OwnCorpus.edit;
import static org.steelworks.ops.cli.OwnCorpus.id;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.Disk;
import org.steelworks.data.shard.ShardIndex;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.OwnCorpus;
import org.steelworks.ops.cli.Steel;
import org.steelworks.text.tokens.TestTokenizerDefinitions;

/** Tests what the commands say about a pretraining run's tokens before it starts. */
class PretrainingTokensTest {
    private static final int SIZE = 290;

    private OwnCorpus corpus;
    private Path tokenizer;
    private Path config;
    private Path recipe;

    @BeforeEach
    void packWithOwnTokenizer(@TempDir Path folder) throws IOException {
        corpus = new OwnCorpus(folder, new Random(1));
        tokenizer = corpus.tokenizer("mine", SIZE, false);
        corpus.pack("shards", tokenizer, 20);
        corpus.pack("held-out", tokenizer, 5);
        config = corpus.config("config.json", "llama", SIZE);
        recipe = corpus.recipe();
    }

    private CliRun validate(String... overrides) {
        return CliRun.of(Stream.concat(
                        Stream.of("config", "validate", recipe),
                        Stream.of(overrides).map(set -> "--set=" + set))
                .toArray());
    }

    private String warnings(String... overrides) {
        CliRun run = validate(overrides);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.err();
    }

    private String refusal(String... overrides) {
        CliRun run = validate(overrides);
        assertThat(run.exitCode()).as(run.err()).isEqualTo(2);
        return run.err();
    }

    @Test
    void planPrintsTheTokensOfTheShards() throws IOException {
        assertThat(Steel.ok("plan", recipe))
                .containsPattern("tokenizer +290 ids, .*shards/tokenizer \\(from shards\\)")
                .containsPattern("begin token +none")
                .contains(
                        id(tokenizer, END) + " \"" + END + "\"",
                        "(train.ignore_index: " + id(tokenizer, PADDING) + ")");
        JsonNode tokens = Steel.json("plan", recipe, "--json").path("vocabulary");
        assertThat(tokens.path("eos_id").asInt()).isEqualTo(id(tokenizer, END));
        assertThat(tokens.path("ignore_index").asInt()).isEqualTo(id(tokenizer, PADDING));
        assertThat(warnings()).isEmpty();
    }

    @Test
    void paddingThatEndsDocumentsIsNotIgnored() throws IOException {
        edit(tokenizer.resolve("tokenizer_config.json"), json -> json.put("pad_token", END));
        corpus.pack("ends", tokenizer, 5);
        assertThat(Steel.ok(
                        "config", "print", recipe, "--set", "data.train=[{path: ends}]", "--set", "data.validation=[]"))
                .contains("ignore_index: -100  # derived");
    }

    @Test
    void theIndexDescribesTheTokensWithoutTheTokenizersFiles() throws IOException {
        edit(tokenizer.resolve("tokenizer_config.json"), json -> json.put("bos_token", START));
        Disk.delete(corpus.pack("bare", tokenizer, 5).resolve("tokenizer"));
        CliRun plan = CliRun.of("plan", recipe, "--set", "data.train=[{path: bare}]", "--set", "data.validation=[]");
        assertThat(plan.out())
                .containsPattern("begin token +" + id(tokenizer, START))
                .containsPattern("end token +" + id(tokenizer, END));
        assertThat(plan.err()).contains("model.tokenizer", "exports will have none");
    }

    @Test
    void indexesOfSubfoldersCount() throws IOException {
        corpus.pack("parts/a", tokenizer, 5);
        corpus.pack("parts/b", tokenizer, 5);
        String[] parts = {"data.train=[{path: parts}]", "data.validation=[]"};
        assertThat(Steel.ok("config", "print", recipe, "--set", parts[0], "--set", parts[1]))
                .contains("ignore_index: " + id(tokenizer, PADDING) + "  # derived");
        corpus.pack("parts/c", corpus.tokenizer("other", SIZE, true), 5);
        assertThat(refusal(parts)).contains("parts/c", "parts/a", "same tokenizer");
    }

    @Test
    void shardsWithoutAnIndexKeepQwensPadding() throws IOException {
        Files.delete(corpus.path("shards/index.json"));
        assertThat(Steel.ok("config", "print", recipe, "--set", "data.validation=[]"))
                .contains("ignore_index: 151643");
    }

    @Test
    void anIgnoredOrdinaryOrEndTokenGetsAWarning() throws IOException {
        assertThat(warnings("train.ignore_index=" + id(tokenizer, "e")))
                .contains("warning", "train.ignore_index", "(\"e\") is an ordinary token");
        assertThat(warnings("train.ignore_index=" + id(tokenizer, END))).containsOnlyOnce("will not learn to stop");
        assertThat(warnings("train.ignore_index=" + id(tokenizer, PADDING))).isEmpty();
        assertThat(warnings("train.ignore_index=-100")).isEmpty();
    }

    @Test
    void aStartingModelWithAnotherTokenizerIsRefused() throws IOException {
        Path model = corpus.model("model", config, corpus.tokenizer("other", SIZE, true), List.of());
        for (String named : List.of("null", tokenizer.toString())) {
            assertThat(refusal("model.init=" + model, "model.tokenizer=" + named))
                    .contains("shards", "model.init " + model, "in the shards and", "steel pack --tokenizer " + model);
        }
        assertThat(Steel.expectFailure("train", recipe, "--dir", corpus.path("run"), "--set", "model.init=" + model))
                .contains("another tokenizer");
        assertThat(corpus.path("run/start")).doesNotExist();
    }

    @Test
    void aStartingModelMayDifferInItsEndAndPaddingTokens() throws IOException {
        edit(
                tokenizer.resolve("tokenizer_config.json"),
                json -> json.put("eos_token", PADDING).putNull("pad_token"));
        Path model = corpus.model("model", config, tokenizer, List.of());
        assertThat(warnings("model.init=" + model)).isEmpty();
    }

    @Test
    void anExtendedVocabularyIsRefusedWithTheRemedy() throws IOException {
        Path model = corpus.model("model", config, tokenizer, List.of());
        corpus.config("config.json", "llama", SIZE + 6);
        assertThat(refusal("model.init=" + model)).contains("vocab_size 296", "has 290", "resize_token_embeddings");
    }

    @Test
    void aConfigurationThatEndsAtAnOrdinaryTokenIsRefused() throws IOException {
        int hash = id(tokenizer, "#");
        edit(config, json -> json.put("eos_token_id", hash));
        assertThat(refusal()).contains(config + " has eos_token_id " + hash + " (\"#\")", END, "Remove");
    }

    @Test
    void idsThatAreLeftOverFromALargerTokenizerAreReplaced() throws IOException {
        edit(config, json -> json.put("bos_token_id", 151_643).put("eos_token_id", 151_643));
        assertThat(warnings()).contains("eos_token_id 151643", END, "bos_token_id 151643", "no begin token");
    }

    @Test
    void settingsThatDifferFromTheStartingModelAreRefused() throws IOException {
        Path model = corpus.model("model", config, tokenizer, List.of());
        edit(config, json -> json.put("rope_theta", 500_000));
        assertThat(refusal("model.init=" + model)).contains("rope_theta is 500000.0 instead of 10000.0", "a copy");

        edit(model.resolve("config.json"), json -> json.put("rope_theta", 500_000));
        assertThat(warnings("model.init=" + model)).doesNotContain("rope_theta");
    }

    @Test
    void aWindowThatTheStartingModelLacksIsRefused() throws IOException {
        Path model = corpus.model("model", config, tokenizer, List.of());
        edit(
                config,
                json -> json.put("model_type", "mistral")
                        .put("sliding_window", 8)
                        .remove("architectures"));
        assertThat(refusal("model.init=" + model)).contains("sliding_window is 8 instead of 0");
    }

    @Test
    void aQwen2ModelGetsAWarningOnlyIfItsTokenizerIsNotOfQwensKind() throws IOException {
        corpus.config("config.json", "qwen2", SIZE);
        assertThat(warnings()).isEmpty();
        edit(tokenizer.resolve("tokenizer.json"), json -> json.putNull("normalizer"));
        corpus.pack("other", tokenizer, 5);
        assertThat(warnings("data.train=[{path: other}]", "data.validation=[]"))
                .contains("transformers 5", "PreTrainedTokenizerFast");
    }

    @Test
    void anotherToolsTokensAreRefusedWithTheCommandThatConvertsThem() throws IOException {
        ByteBuffer ids = ByteBuffer.allocate(4000).order(ByteOrder.LITTLE_ENDIAN);
        new Random(1).ints(2000, 0, SIZE).forEach(id -> ids.putShort((short) id));
        Files.write(Files.createDirectory(corpus.path("nano")).resolve("train.bin"), ids.array());
        assertThat(refusal("data.train=[{path: nano}]")).contains("train.bin", "steel pack", "--token-type");

        Files.writeString(
                Files.createDirectory(corpus.path("lit")).resolve("index.json"), "{\"chunks\": [], \"config\": {}}");
        assertThat(refusal("data.train=[{path: lit}]")).contains("steel pack").doesNotContain("delete");
    }

    @Test
    void oneFileOfIdsWithAnotherEndTokenGivesBothSets() throws IOException {
        int end = id(tokenizer, PADDING);
        ByteBuffer ids = ByteBuffer.allocate(4000).order(ByteOrder.LITTLE_ENDIAN);
        IntStream.rangeClosed(1, 2000).forEach(i -> ids.putShort((short) (i % 10 == 0 ? end : 50 + i % 7)));
        Path file = Files.write(corpus.path("corpus.bin"), ids.array());
        int documents = 0;
        for (String part : List.of("0-80", "80-100")) {
            documents += Steel.json(
                            "pack",
                            "--in",
                            file,
                            "--token-type=uint16",
                            "--tokenizer",
                            tokenizer,
                            "--block",
                            OwnCorpus.BLOCK,
                            "--end-token",
                            PADDING,
                            "--part",
                            part,
                            "--out",
                            corpus.path(part),
                            "--json")
                    .path("documents")
                    .asInt();
        }

        assertThat(documents).isEqualTo(200);
        CliRun plan =
                CliRun.of("plan", recipe, "--set=data.train=[{path: 0-80}]", "--set=data.validation=[{path: 80-100}]");
        assertThat(plan.out()).containsPattern("end token +" + end + " ");
        assertThat(plan.err()).doesNotContain("warning");
    }

    /** The tokenizer of Gemma 3 270M has such a token. */
    @Test
    void onlyAnImageTokenMayLieBeyondTheEmbedding() throws IOException {
        addSpecialToken(SIZE, "<image_soft_token>");
        corpus.pack("image", tokenizer, 5);
        assertThat(warnings("data.train=[{path: image}]", "data.validation=[]")).isEmpty();
        assertThat(warnings("data.train=[{path: image}]", "data.validation=[]", "model.tokenizer=" + tokenizer))
                .isEmpty();

        addSpecialToken(SIZE + 1, "<refund>");
        corpus.pack("refund", tokenizer, 5);
        assertThat(refusal("data.train=[{path: refund}]", "data.validation=[]")).contains("raise vocab_size");
    }

    /** Earlier releases ignored such a token, so their shards have the digest and size of the tokenizer without it. */
    @Test
    void aListedTokenKeepsEarlierShardsValid() throws IOException {
        edit(
                tokenizer.resolve("tokenizer_config.json"),
                json -> json.withObjectProperty("added_tokens_decoder")
                        .putObject(Integer.toString(SIZE))
                        .put("content", "<audio>"));

        assertThat(ShardIndex.read(corpus.pack("listed", tokenizer, 5)).vocabularySize())
                .isEqualTo(SIZE + 1);
        assertThat(warnings("data.train=[{path: shards}, {path: listed}]")).isEmpty();
        assertThat(warnings("data.train=[{path: shards}, {path: listed}]", "model.tokenizer=" + tokenizer))
                .isEmpty();
    }

    @Test
    void shardsWithoutTheBosTokenOfPromptsGetAWarning() throws IOException {
        int bos = id(tokenizer, START);
        edit(tokenizer.resolve("tokenizer.json"), json -> TestTokenizerDefinitions.withBos(json, bos));
        Path model = corpus.model("start", config, tokenizer, List.of());
        Path withBos = corpus.pack("with", tokenizer, 5);
        Steel.ok(
                "pack",
                "--in",
                corpus.path("with.jsonl"),
                "--tokenizer",
                tokenizer,
                "--block",
                OwnCorpus.BLOCK,
                "--no-bos",
                "--out",
                corpus.path("without"));
        String warning = "do not begin with the BOS token \"" + START + "\"";

        assertThat(warnings("model.init=" + model)).contains("shards and in 1 more", warning);
        assertThat(warnings("data.train=[{path: without}]", "data.validation=[]"))
                .contains(warning);
        assertThat(warnings("data.train=[{path: with}]", "data.validation=[]")).isEmpty();
        assertThat(perplexity(model, corpus.path("shards"))).contains("BOS token");
        assertThat(perplexity(model, withBos)).doesNotContain("BOS token");
    }

    private String perplexity(Path model, Path shards) {
        CliRun run = CliRun.of(
                "eval", "--model", model, "--tasks=ppl", "--limit=1", "--data", shards, "--out", corpus.path("scores"));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out() + run.err();
    }

    private void addSpecialToken(int id, String text) throws IOException {
        edit(tokenizer.resolve("tokenizer.json"), json -> {
            ArrayNode added = json.withArrayProperty("added_tokens");
            added.add(added.get(0).<ObjectNode>deepCopy().put("id", id).put("content", text));
        });
    }

    @Test
    void aValidationShareIsRefusedWithTheCommandThatSplits() {
        assertThat(refusal("data.validation={share: 0.02}")).contains("data.validation", "steel pack --part");
    }

    @Test
    void validationOnTheTrainingSetGetsAWarning() {
        assertThat(warnings("data.validation=[{path: shards}]")).contains("data.validation", "also in data.train");
    }

    @Test
    void aMinimumRateAboveThePeakGetsAWarning() {
        assertThat(warnings("train.optimizer.lr=2e-5", "train.schedule.min_lr=1e-4"))
                .contains("train.schedule.min_lr", "rises");
        assertThat(warnings("train.optimizer.lr=2e-5", "train.schedule.min_lr=1e-4", "train.schedule.name=constant"))
                .isEmpty();
    }
}

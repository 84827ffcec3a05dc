package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.text.tokens.TokenizerFolder.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compares the merged added tokens with transformers. {@code tools/make_listed_token_cases.py} generates the cases. */
class ListedTokensTest {
    /** From the index of shards that release 0.4.0 packed with {@link #withEndToken}. */
    private static final String RELEASED_DIGEST = "f0a49a025172c4ed56834a824a8b49d6bd91b0b4900a6d6d294202b5865397cf";

    @TempDir
    Path folder;

    private JsonNode golden;

    @BeforeEach
    void readCases() throws IOException {
        golden = JSON.readTree(getClass().getResource("/listed-tokens.json"));
    }

    /** The two normalizers leave the text as it is, and select the two engines. */
    @ParameterizedTest
    @CsvSource({"NFC, our encoder", "NFKC, library"})
    void shouldEqualTheTokenizerThatTransformersLoadsAndSaves(String normalizer, String engine) throws IOException {
        ObjectNode definition = golden.get("definition").deepCopy();
        definition.putObject("normalizer").put("type", normalizer);
        assertThat(golden.get("cases")).isNotEmpty();
        for (JsonNode expected : golden.get("cases")) {
            String name = expected.get("name").asText();
            Path original = write(name, definition, expected.get("files"));
            Path saved = write(
                    name + " saved",
                    definition.deepCopy().set("added_tokens", expected.get("saved_tokens")),
                    JSON.createObjectNode().set("tokenizer_config.json", expected.get("saved_config")));
            try (Tokenizer tokenizer = Tokenizer.open(original);
                    Tokenizer again = Tokenizer.open(saved)) {
                int[] ids = JSON.treeToValue(expected.get("ids"), int[].class);

                assertThat(tokenizer.engine()).as(name).contains(engine);
                assertThat(tokenizer.encode(golden.get("text").asText()))
                        .as(name)
                        .isEqualTo(ids);
                assertThat(tokenizer.decode(ids, true))
                        .as(name)
                        .isEqualTo(expected.get("without_special").asText());
                assertThat(tokenizer.encodeLiterally("<a>")).as(name).hasSize(3);
                assertThat(tokenizer.vocabularySize())
                        .as(name)
                        .isEqualTo(expected.get("size").asInt());
                assertThat(tokenizer.digest()).as(name).isEqualTo(again.digest());
                assertThat(TokenizerDifference.between(original, saved))
                        .as(name)
                        .isEmpty();
            }
        }
    }

    @Test
    void shouldKeepTheDigestOfEarlierReleases() throws IOException {
        Path files = withEndToken();
        try (Tokenizer tokenizer = Tokenizer.open(files);
                Tokenizer earlier = Tokenizer.openWithoutListedTokens(files)) {
            assertThat(tokenizer.digest()).isNotEqualTo(RELEASED_DIGEST);
            assertThat(tokenizer.hasDigest(RELEASED_DIGEST)).isTrue();
            assertThat(tokenizer.earlierDigest()).isEqualTo(RELEASED_DIGEST);
            assertThat(earlier.digest()).isEqualTo(RELEASED_DIGEST);
            assertThat(earlier.encode("<a>")).hasSize(3);
        }
    }

    @Test
    void shouldNeedNoEmbeddingForAListedToken() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(withEndToken())) {
            assertThat(tokenizer.largestId()).isEqualTo(260);
            assertThat(tokenizer.largestTextId()).isEqualTo(258);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"{\"x\": {\"content\": \"<a>\"}}|not a token's id", "{\"259\": 1}|no content"})
    void shouldRefuseAMalformedList(String list, String message) throws IOException {
        Path files = withEndToken();
        Files.writeString(files.resolve("tokenizer_config.json"), "{\"added_tokens_decoder\": " + list + "}");

        assertThatThrownBy(() -> Tokenizer.open(files)).hasMessageContainingAll("tokenizer_config.json", message);
    }

    private Path withEndToken() throws IOException {
        JsonNode files = golden.at("/cases/0/files");
        files.withObjectProperty("tokenizer_config.json").put("eos_token", "<e>");
        return write("ending", golden.get("definition").deepCopy(), files);
    }

    private Path write(String name, ObjectNode definition, JsonNode files) throws IOException {
        Path written = TestTokenizerDefinitions.write(definition, folder.resolve(name));
        for (Map.Entry<String, JsonNode> file : files.properties()) {
            Files.writeString(written.resolve(file.getKey()), file.getValue().toString());
        }
        return written;
    }
}

package org.steelworks.text.tokens;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.text.Goldens;

@Tag("goldens")
class TokenizerGoldenTest {

    @Test
    void shouldMatchTransformersTokenIds() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(Goldens.path("tokenizer"))) {
            assertThat(tokenizer.engine()).contains("our encoder");
            assertGoldenCases(tokenizer);
            assertThat(tokenizer.digest())
                    .as("existing shards record this digest, so it must not change")
                    .isEqualTo("9a576d7ab5466d038e1c164e1da1a790d91266d9c3412f8efaa3e6884f79e215");
            assertThat(tokenizer.vocabularySize()).isEqualTo(151_646);
            assertThat(tokenizer.specialTokens().pad()).hasValue(151_643);
            assertThat(tokenizer.specialTokens().eos()).hasValue(151_645);
        }
    }

    @Test
    void shouldBuildTheSameTokenizerFromVocabularyAndMerges(@TempDir Path folder) throws IOException {
        ObjectNode definition = (ObjectNode) Goldens.json("tokenizer/tokenizer.json");
        Goldens.JSON.writeValue(
                folder.resolve("vocab.json").toFile(), definition.path("model").path("vocab"));
        StringBuilder merges = new StringBuilder();
        for (JsonNode merge : (ArrayNode) definition.path("model").path("merges")) {
            merges.append(merge.textValue()).append('\n');
        }
        Files.writeString(folder.resolve("merges.txt"), merges);
        Files.copy(Goldens.path("tokenizer/tokenizer_config.json"), folder.resolve("tokenizer_config.json"));
        try (Tokenizer built = Tokenizer.open(folder);
                Tokenizer reference = Tokenizer.open(Goldens.path("tokenizer"))) {
            assertGoldenCases(built);
            assertThat(built.digest()).isEqualTo(reference.digest());
        }
    }

    private static void assertGoldenCases(Tokenizer tokenizer) throws IOException {
        List<JsonNode> rows = Goldens.jsonLines("tokenizer/token_ids.open.jsonl");
        assertThat(rows).hasSizeGreaterThan(100);
        for (JsonNode row : rows) {
            String text = row.path("text").textValue();
            int[] ids = Goldens.ints(row.path("ids"));
            assertThat(tokenizer.encode(text)).as(text).isEqualTo(ids);
            assertThat(tokenizer.decode(ids, false))
                    .isEqualTo(row.has("decoded") ? row.path("decoded").textValue() : text);
        }
    }
}

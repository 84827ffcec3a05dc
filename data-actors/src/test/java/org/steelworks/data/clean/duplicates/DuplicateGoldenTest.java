package org.steelworks.data.clean.duplicates;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.clean.dedup.SimHashDeduplicator;
import org.steelworks.data.clean.dedup.TextNormalizer;

/** Compares SimHashes and decisions with Data-Juicer's, with and without the last shingle. */
@Tag("goldens")
final class DuplicateGoldenTest {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final Path goldens = Path.of(System.getProperty("steel.goldens"));

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({
        "text/ops/21_document_simhash_deduplicator.jsonl, false, ''",
        "text/ops/21_document_simhash_deduplicator.dj-1.4.3.jsonl, true, ''",
        "code/ops/14_document_simhash_deduplicator.jsonl, false, \\p{P}",
        "code/ops/14_document_simhash_deduplicator.dj-1.4.3.jsonl, true, \\p{P}",
    })
    void shouldMatchDataJuicerHashesAndKeepDecisions(String file, boolean includeLastShingle, String ignorePattern)
            throws Exception {
        Path casesDir = goldens.resolve("data/step2/open");
        Map<String, String> texts = new HashMap<>();
        for (JsonNode input :
                readJsonLines(casesDir.resolve(file.substring(0, 4)).resolve("inputs.jsonl"))) {
            texts.put(input.get("id").asText(), input.get("text").asText());
        }
        SimHashDeduplicator deduplicator = simHash("space", includeLastShingle, ignorePattern);
        List<String> documents = new ArrayList<>();
        List<JsonNode> expected = readJsonLines(casesDir.resolve(file));
        for (JsonNode line : expected) {
            String text = texts.get(line.get("id").asText());
            documents.add(text);
            assertThat(Long.toUnsignedString(deduplicator.signature(text)[0]))
                    .as(line.get("id").asText())
                    .isEqualTo(line.get("simhash").asText());
        }
        List<Boolean> kept = DuplicateSearchFixtures.keepFlags(documents, List.of(deduplicator), folder, 64);
        for (int i = 0; i < kept.size(); i++) {
            assertThat(kept.get(i))
                    .as(expected.get(i).get("id").asText())
                    .isEqualTo(expected.get(i).get("keep").asBoolean());
        }
    }

    @Test
    void shouldPassDataJuicersOwnTests() throws Exception {
        JsonNode file = JSON.readTree(
                Files.readString(goldens.resolve("dj_unit_tests/test_document_simhash_deduplicator.json")));
        int passed = 0;
        for (JsonNode testCase : file.get("cases")) {
            JsonNode arguments = testCase.get("op_args");
            String tokenization = arguments.get("tokenization").asText();
            if (tokenization.equals("unimplemented")) {
                continue;
            }
            String ignorePattern = arguments.get("ignore_pattern").asText().replace("regex:", "");
            List<String> documents = new ArrayList<>();
            testCase.get("input").forEach(n -> documents.add(n.get("text").asText()));
            List<String> expected = new ArrayList<>();
            testCase.get("expected").forEach(n -> expected.add(n.get("text").asText()));
            Path caseFolder = Files.createDirectory(folder.resolve("case-" + passed));
            List<Boolean> keepMask = DuplicateSearchFixtures.keepFlags(
                    documents, List.of(simHash(tokenization, true, ignorePattern)), caseFolder, 1 << 10);
            List<String> kept = new ArrayList<>();
            for (int i = 0; i < documents.size(); i++) {
                if (keepMask.get(i)) {
                    kept.add(documents.get(i));
                }
            }
            assertThat(kept).as(tokenization).isEqualTo(expected);
            passed++;
        }
        assertThat(passed).isEqualTo(4);
    }

    private static SimHashDeduplicator simHash(String tokenization, boolean includeLastShingle, String ignorePattern) {
        return new SimHashDeduplicator(
                tokenization,
                6,
                includeLastShingle,
                new TextNormalizer(true, ignorePattern),
                new MatchCriterion.WithinHammingDistance(6, 4));
    }

    private static List<JsonNode> readJsonLines(Path file) throws Exception {
        List<JsonNode> nodes = new ArrayList<>();
        for (String line : Files.readAllLines(file)) {
            nodes.add(JSON.readTree(line));
        }
        return nodes;
    }
}

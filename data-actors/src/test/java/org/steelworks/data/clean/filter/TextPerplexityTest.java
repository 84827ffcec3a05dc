package org.steelworks.data.clean.filter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.text.CpuLimit.assertWithinCpuTime;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.steelworks.text.PerplexityCases;
import org.steelworks.text.ngram.LanguageModel;
import org.steelworks.text.ngram.TextPerplexity;
import org.steelworks.text.piece.SentencePieces;

final class TextPerplexityTest {

    @Test
    void shouldMatchTheReferencePerplexities() throws IOException {
        PerplexityFilter filter = filter("order4.arpa");
        for (JsonNode testCase : PerplexityCases.of("perplexity")) {
            String text = testCase.get(0).asText();
            assertThat(filter.evaluate(text).value())
                    .as("perplexity of \"%s\"", text)
                    .isEqualTo(testCase.get(1).asDouble());
        }
    }

    @Test
    void shouldRunInLinearTimeOnPathologicalInput() throws IOException {
        PerplexityFilter filter = filter("order4.trie-array.bin");
        for (String fragment : new String[] {"\u0085", "\u2028a", "steel 钢铁", " ", "\u0000x", "\uD800"}) {
            assertWithinCpuTime(Duration.ofSeconds(20), () -> filter.evaluate(fragment.repeat(200_000)), fragment);
        }
    }

    private static PerplexityFilter filter(String model) throws IOException {
        SentencePieces pieces = SentencePieces.of(Files.readAllBytes(PerplexityCases.file("unigram.model")));
        return new PerplexityFilter(
                new TextPerplexity(pieces, LanguageModel.open(PerplexityCases.file(model), 64 << 20)), 0, 1500);
    }
}

package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.SpacedTokenizer;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.text.tokens.Tokenizer;

class ContextTokensTest {
    private static final int FIRST = SpacedTokenizer.FIRST_PIECE;

    @TempDir
    private Path folder;

    @Test
    void spacesAtTheEndBelongToWhatFollows() throws IOException {
        try (Tokenizer words = Tokenizer.open(TinyModel.writeTokenizer(folder))) {
            ContextTokens tokens = ContextTokens.of("is: \n", List.of("A", " B"), words);

            assertThat(tokens.context()).containsExactly('i', 's', ':');
            assertThat(tokens.continuations().get(0)).containsExactly(' ', '\n', 'A');
            assertThat(tokens.continuations().get(1)).containsExactly(' ', '\n', ' ', 'B');
        }
    }

    @Test
    void aLetterWithItsSpaceMayBeOneToken() throws IOException {
        Path place = SpacedTokenizer.write(folder, List.of("A", "\u2581", "\u2581A", ":"));
        try (Tokenizer words = Tokenizer.open(place)) {
            ContextTokens tokens = ContextTokens.of(":", List.of(" A"), words);

            assertThat(tokens.context()).containsExactly(FIRST + 1, FIRST + 3);
            assertThat(tokens.continuations().get(0)).containsExactly(FIRST + 2);
        }
    }

    @Test
    void theContextAloneGetsTheBosToken() throws IOException {
        Path place = SpacedTokenizer.write(folder, List.of("A", "\u2581", "\u2581A", ":"));
        Files.writeString(place.resolve("tokenizer_config.json"), "{\"tokenizer_class\": \"LlamaTokenizer\"}");
        try (Tokenizer words = Tokenizer.open(place)) {
            ContextTokens tokens = ContextTokens.of(":", List.of(" A"), words);

            assertThat(tokens.context()).containsExactly(1, FIRST + 1, FIRST + 3);
            assertThat(tokens.continuations().get(0)).containsExactly(FIRST + 2);
        }
    }

    @Test
    void nothingLeftForALetterIsRefused() throws IOException {
        Path place = SpacedTokenizer.write(folder, List.of("A", "\u2581", ":", ":A"));
        try (Tokenizer words = Tokenizer.open(place)) {
            assertThatThrownBy(() -> ContextTokens.of(":", List.of("A"), words))
                    .hasMessageContaining("merges 'A' with the end of the question, ':'");
        }
    }
}

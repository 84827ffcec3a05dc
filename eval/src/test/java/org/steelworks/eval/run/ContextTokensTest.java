package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.SentencePieceFixture;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.text.tokens.Tokenizer;

class ContextTokensTest {
    private static final int FIRST_PIECE_ID = SentencePieceFixture.FIRST_PIECE_ID;

    @TempDir
    private Path folder;

    @Test
    void shouldMoveTrailingWhitespaceToTheContinuation() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyModel.writeTokenizer(folder))) {
            ContextTokens tokens = ContextTokens.of("is: \n", List.of("A", " B"), tokenizer);

            assertThat(tokens.context()).containsExactly('i', 's', ':');
            assertThat(tokens.continuations().get(0)).containsExactly(' ', '\n', 'A');
            assertThat(tokens.continuations().get(1)).containsExactly(' ', '\n', ' ', 'B');
        }
    }

    @Test
    void leadingSpaceAndLetterCanFormOneToken() throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("A", "\u2581", "\u2581A", ":"));
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            ContextTokens tokens = ContextTokens.of(":", List.of(" A"), tokenizer);

            assertThat(tokens.context()).containsExactly(FIRST_PIECE_ID + 1, FIRST_PIECE_ID + 3);
            assertThat(tokens.continuations().get(0)).containsExactly(FIRST_PIECE_ID + 2);
        }
    }

    @Test
    void addsBosOnlyToTheContext() throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("A", "\u2581", "\u2581A", ":"));
        Files.writeString(
                path.resolve("tokenizer_config.json"),
                "{\"tokenizer_class\": \"LlamaTokenizer\", \"add_bos_token\": true}");
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            ContextTokens tokens = ContextTokens.of(":", List.of(" A"), tokenizer);

            assertThat(tokens.context()).containsExactly(1, FIRST_PIECE_ID + 1, FIRST_PIECE_ID + 3);
            assertThat(tokens.continuations().get(0)).containsExactly(FIRST_PIECE_ID + 2);
        }
    }

    @Test
    void shouldRejectAContinuationThatMergesIntoTheContext() throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("A", "\u2581", ":", ":A"));
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            assertThatThrownBy(() -> ContextTokens.of(":", List.of("A"), tokenizer))
                    .hasMessageContaining("merges 'A' with the end of the question, ':'");
        }
    }
}

package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.SpacedTokenizer;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.text.tokens.Tokenizer;

class LetterTokensTest {
    private static final String PROMPT = "题目：水\n答案是：";
    private static final int A = SpacedTokenizer.FIRST_PIECE;

    @TempDir
    private Path folder;

    @Test
    void shouldNotUseTheSpacePrefixedLetterTokens() throws IOException {
        try (Tokenizer tokenizer = spaced()) {
            assertThat(tokenizer.encode("C")).as("encoding a letter alone adds a space prefix").containsExactly(A + 7);
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer)).containsExactly(A, A + 1, A + 2, A + 3);
        }
    }

    @Test
    void shouldUseTheStandaloneTokenIfALetterMergesWithThePrompt() throws IOException {
        try (Tokenizer tokenizer = spaced("：", "：C")) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer)).containsExactly(A, A + 1, A + 2, A + 3);
        }
    }

    @Test
    void shouldUseByteIdsWithAByteLevelTokenizer() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyModel.writeTokenizer(folder))) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer)).containsExactly('A', 'B', 'C', 'D');
        }
    }

    @Test
    void aLetterMayBeAByte() throws IOException {
        Path path = SpacedTokenizer.write(folder, List.of("A", "B", "C", "\u2581"));
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer)).containsExactly(A, A + 1, A + 2, 3 + 'D');
        }
    }

    @Test
    void lettersFollowASpaceInThePlainFormat() throws IOException {
        try (Tokenizer tokenizer = spaced("\u2581D")) {
            assertThat(LetterTokens.inChat(tokenizer.encode("User: x\n\nAssistant:"), tokenizer))
                    .containsExactly(A + 5, A + 6, A + 7, A + 8);
            assertThat(LetterTokens.inChat(tokenizer.encode("assistant\n"), tokenizer))
                    .containsExactly(A, A + 1, A + 2, A + 3);
        }
    }

    private Tokenizer spaced(String... extraPieces) throws IOException {
        List<String> pieces = new ArrayList<>(List.of("A", "B", "C", "D", "\u2581", "\u2581A", "\u2581B", "\u2581C"));
        pieces.addAll(List.of(extraPieces));
        return Tokenizer.open(SpacedTokenizer.write(folder, pieces));
    }
}

package org.steelworks.eval.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.SentencePieceFixture;
import org.steelworks.eval.fixture.TinyModel;
import org.steelworks.text.tokens.Tokenizer;

class LetterTokensTest {
    private static final String PROMPT = "题目：水\n答案是：";
    private static final int TOKEN_A = SentencePieceFixture.FIRST_PIECE_ID;

    @TempDir
    private Path folder;

    @Test
    void shouldNotUseTheSpacePrefixedLetterTokens() throws IOException {
        try (Tokenizer tokenizer = spacePrefixTokenizer()) {
            assertThat(tokenizer.encode("C"))
                    .as("encoding a letter alone adds a space prefix")
                    .containsExactly(TOKEN_A + 7);
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer))
                    .containsExactly(TOKEN_A, TOKEN_A + 1, TOKEN_A + 2, TOKEN_A + 3);
        }
    }

    @Test
    void shouldUseTheStandaloneTokenIfALetterMergesWithThePrompt() throws IOException {
        try (Tokenizer tokenizer = spacePrefixTokenizer("：", "：C")) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer))
                    .containsExactly(TOKEN_A, TOKEN_A + 1, TOKEN_A + 2, TOKEN_A + 3);
        }
    }

    @Test
    void shouldUseByteIdsWithAByteLevelTokenizer() throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(TinyModel.writeTokenizer(folder))) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer)).containsExactly('A', 'B', 'C', 'D');
        }
    }

    @Test
    void shouldUseByteFallbackForALetterMissingFromTheVocabulary() throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("A", "B", "C", "\u2581"));
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            assertThat(LetterTokens.afterPrompt(PROMPT, tokenizer))
                    .containsExactly(TOKEN_A, TOKEN_A + 1, TOKEN_A + 2, 3 + 'D');
        }
    }

    @Test
    void shouldUseSpacePrefixedLettersInThePlainChatFormat() throws IOException {
        try (Tokenizer tokenizer = spacePrefixTokenizer("\u2581D")) {
            assertThat(LetterTokens.inChat(tokenizer.encode("User: x\n\nAssistant:"), tokenizer))
                    .containsExactly(TOKEN_A + 5, TOKEN_A + 6, TOKEN_A + 7, TOKEN_A + 8);
            assertThat(LetterTokens.inChat(tokenizer.encode("assistant\n"), tokenizer))
                    .containsExactly(TOKEN_A, TOKEN_A + 1, TOKEN_A + 2, TOKEN_A + 3);
        }
    }

    private Tokenizer spacePrefixTokenizer(String... extraPieces) throws IOException {
        List<String> pieces = new ArrayList<>(List.of("A", "B", "C", "D", "\u2581", "\u2581A", "\u2581B", "\u2581C"));
        pieces.addAll(List.of(extraPieces));
        return Tokenizer.open(SentencePieceFixture.write(folder, pieces));
    }
}

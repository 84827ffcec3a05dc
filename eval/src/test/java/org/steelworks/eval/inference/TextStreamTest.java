package org.steelworks.eval.inference;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.fixture.SentencePieceFixture;
import org.steelworks.gpu.generate.Completion;
import org.steelworks.text.tokens.Tokenizer;

class TextStreamTest {
    private static final int A = SentencePieceFixture.FIRST_PIECE_ID;
    private static final int B = A + 1;
    private static final int SPACE = A + 2;
    private static final int SPACED_A = A + 3;
    private static final int SPACED_B = A + 4;

    @TempDir
    private Path folder;

    @Test
    void wordsKeepTheSpacesBetweenThem() throws IOException {
        assertThat(pieces(SPACED_A, SPACED_B, A, SPACED_A)).containsExactly("a", " b", "a", " a");
        assertThat(pieces(SPACE, SPACED_A, SPACE, SPACE, B)).hasSize(4).last().isEqualTo("b");
        assertThat(String.join("", pieces(SPACE, SPACED_A, SPACE, SPACE, B))).isEqualTo(" a  b");
        assertThat(String.join("", pieces(SPACED_A, 2, SPACED_B, 2, 1, SPACED_A)))
                .isEqualTo("a b a");
    }

    @Test
    void shouldEmitAMultiTokenCharacterInOnePiece() throws IOException {
        // U+6C34 is E6 B0 B4
        assertThat(pieces(SPACED_A, 3 + 0xE6, 3 + 0xB0, 3 + 0xB4, SPACED_B)).containsExactly("a", "水", " b");
        assertThat(String.join("", pieces(SPACED_A, 3 + 0xE6))).isEqualTo("a\uFFFD");
    }

    @Test
    void continuationKeepsItsLeadingSpace() throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("a", "b", "\u2581", "\u2581a", "\u2581b"));
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            assertThat(Detokenizer.forContinuation(tokenizer).add(SPACED_B)).isEqualTo(" b");
            assertThat(Detokenizer.forContinuation(tokenizer).add(B)).isEqualTo("b");
        }
    }

    private List<String> pieces(int... ids) throws IOException {
        Path path = SentencePieceFixture.write(folder, List.of("a", "b", "\u2581", "\u2581a", "\u2581b"));
        List<String> pieces = new ArrayList<>();
        try (Tokenizer tokenizer = Tokenizer.open(path)) {
            TextStream stream = new TextStream(tokenizer, pieces::add);
            for (int id : ids) {
                stream.onToken(new Completion.Token(id, Optional.empty()));
            }
            stream.flush();
            assertThat(String.join("", pieces)).isEqualTo(tokenizer.decode(ids, true));
        }
        return pieces;
    }
}

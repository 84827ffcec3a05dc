package org.steelworks.ops.run.export;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.steelworks.text.tokens.TokenizerDifference;

/**
 * The file of {@code --add-tokens} or {@code --add-special-tokens}.
 *
 * @param lines those that are not blank
 */
record TokenListFile(Path path, boolean special, List<Line> lines) {
    /** Far more than the text of the largest vocabularies. */
    private static final int MAX_BYTES = 16 << 20;

    /** Words and markers are far shorter. A longer line is a paragraph, or a whole list. */
    private static final int MAX_CHARACTERS = 256;

    record Line(int number, String text) {}

    /** @throws IllegalArgumentException if the file is not a list of tokens */
    static TokenListFile read(Path path, boolean special) throws IOException {
        if (!Files.exists(path) || Files.isDirectory(path)) {
            throw new NoSuchFileException(option(special) + " " + path
                    + ": there is no such file; give a text file with one token on each line");
        }
        List<String> texts = text(path).replaceFirst("^\uFEFF", "").lines().toList();
        TokenListFile file = new TokenListFile(
                path,
                special,
                IntStream.range(0, texts.size())
                        .mapToObj(index -> new Line(index + 1, texts.get(index)))
                        .filter(line -> !line.text().isBlank())
                        .toList());
        for (Line line : file.lines) {
            int characters = line.text().codePointCount(0, line.text().length());
            if (characters > MAX_CHARACTERS) {
                throw new IllegalArgumentException(String.format(
                        Locale.ROOT,
                        "%s is too long for a token, with %,d characters: write one token of at most %d characters on"
                                + " each line",
                        file.describe(line),
                        characters,
                        MAX_CHARACTERS));
            }
        }
        return file;
    }

    private static String text(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IllegalArgumentException(file + " is larger than " + (MAX_BYTES >> 20)
                        + " MiB: give a file with one token on each line");
            }
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(file + " is not UTF-8 text: save it in that encoding", e);
        }
    }

    /** Whether a token ends with a character that an editor does not show. */
    static boolean endsWithSpace(String token) {
        int last = token.codePointBefore(token.length());
        return Character.isWhitespace(last) || Character.isSpaceChar(last);
    }

    String option() {
        return option(special);
    }

    private static String option(boolean special) {
        return special ? "--add-special-tokens" : "--add-tokens";
    }

    /** Returns a line's place and text, for a message. */
    String describe(Line line) {
        return path + ", line " + line.number() + ": " + TokenizerDifference.quoted(line.text());
    }
}

package org.steelworks.data.clean.dedup;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.text.PythonCharacters;

/**
 * The token n-grams of a text. The tokens and their separators are stored in one UTF-8 array, so each shingle is a
 * range of that array.
 */
final class Shingles {
    /** The tokenization mode. */
    enum Tokenization {
        /** Splits at spaces and drops empty tokens. Line feeds and tabs are not separators. */
        SPACE,
        /** Splits at punctuation (Unicode category P) and keeps empty tokens. */
        PUNCTUATION,
        /** Each code point is a token. Tokens are joined without a separator. */
        CHARACTER;

        static Tokenization of(String name) {
            return Stream.of(values())
                    .filter(t -> t.parameter().equals(name))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("tokenization \"" + name
                            + "\" is not available; write "
                            + Stream.of(values()).map(Tokenization::parameter).collect(Collectors.joining(" or "))));
        }

        String parameter() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Receives a shingle as the byte range {@code [from, to)}. */
    interface Sink {
        void accept(byte[] utf8, int from, int to);
    }

    private final byte[] utf8;
    private int[] starts = new int[64];
    private int[] ends = new int[64];
    private int tokenCount;

    private Shingles(byte[] utf8) {
        this.utf8 = utf8;
    }

    static Shingles of(String text, Tokenization kind) {
        return switch (kind) {
            case SPACE -> splitOnSpaces(text);
            case PUNCTUATION -> splitOnPunctuation(text);
            case CHARACTER -> splitIntoCodePoints(text);
        };
    }

    private static Shingles splitOnSpaces(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        Shingles shingles = new Shingles(bytes);
        int length = 0;
        int start = 0;
        for (int i = 0; i <= bytes.length; i++) {
            if (i < bytes.length && bytes[i] != ' ') {
                continue;
            }
            if (i > start) {
                // Collapse runs of spaces in place. This is safe because bytes only move left.
                int offset = length == 0 ? 0 : length + 1;
                if (length > 0) {
                    bytes[length] = ' ';
                }
                System.arraycopy(bytes, start, bytes, offset, i - start);
                length = offset + i - start;
                shingles.addToken(offset, length);
            }
            start = i + 1;
        }
        return shingles;
    }

    private static Shingles splitOnPunctuation(String text) {
        List<String> parts = new ArrayList<>();
        int start = 0;
        for (int i = 0; i < text.length(); ) {
            int codePoint = text.codePointAt(i);
            int next = i + Character.charCount(codePoint);
            if (PythonCharacters.PUNCTUATION.contains(codePoint)) {
                parts.add(text.substring(start, i));
                start = next;
            }
            i = next;
        }
        parts.add(text.substring(start));
        Shingles shingles = new Shingles(String.join(" ", parts).getBytes(StandardCharsets.UTF_8));
        int offset = 0;
        for (String part : parts) {
            int end = offset + part.getBytes(StandardCharsets.UTF_8).length;
            shingles.addToken(offset, end);
            offset = end + 1;
        }
        return shingles;
    }

    private static Shingles splitIntoCodePoints(String text) {
        Shingles shingles = new Shingles(text.getBytes(StandardCharsets.UTF_8));
        for (int offset = 0; offset < shingles.utf8.length; ) {
            int end = offset + 1;
            while (end < shingles.utf8.length && (shingles.utf8[end] & 0xC0) == 0x80) {
                end++;
            }
            shingles.addToken(offset, end);
            offset = end;
        }
        return shingles;
    }

    /** Tokenizes with {@code splitter} and joins the tokens without a separator. */
    static Shingles of(String text, WordSplitter splitter) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(text.length());
        IntStream.Builder ends = IntStream.builder();
        splitter.forEachWord(text, word -> {
            bytes.writeBytes(word.getBytes(StandardCharsets.UTF_8));
            ends.add(bytes.size());
        });
        Shingles shingles = new Shingles(bytes.toByteArray());
        int start = 0;
        for (int end : ends.build().toArray()) {
            shingles.addToken(start, end);
            start = end;
        }
        return shingles;
    }

    private void addToken(int from, int to) {
        if (tokenCount == starts.length) {
            starts = Arrays.copyOf(starts, 2 * tokenCount);
            ends = Arrays.copyOf(ends, 2 * tokenCount);
        }
        starts[tokenCount] = from;
        ends[tokenCount] = to;
        tokenCount++;
    }

    /** Emits every run of {@code window} tokens in order, or nothing if there are fewer tokens. */
    void forEach(int window, Sink sink) {
        for (int i = 0; i + window <= tokenCount; i++) {
            sink.accept(utf8, starts[i], ends[i + window - 1]);
        }
    }

    /** Emits all tokens as one shingle. */
    void emitWholeText(Sink sink) {
        sink.accept(utf8, 0, tokenCount == 0 ? 0 : ends[tokenCount - 1]);
    }

    /** Like {@link #forEach}, but omits the last shingle. */
    void forEachButLast(int window, Sink sink) {
        for (int i = 0; i + window < tokenCount; i++) {
            sink.accept(utf8, starts[i], ends[i + window - 1]);
        }
    }
}

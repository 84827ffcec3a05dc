package org.steelworks.text.encoding;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Detects a text's encoding from a byte sample. A byte order mark or valid UTF-8 is decisive. Otherwise it picks the
 * encoding that yields the highest fraction of common characters, if that clearly beats all others.
 */
public final class EncodingRule {
    /** The minimum fraction of non-ASCII characters that are common. Ordinary prose reaches 0.7 or more. */
    private static final double MIN_SCORE = 0.55;
    /** The minimum lead of the best candidate over the second. Wrong encodings score up to 0.2. */
    private static final double MIN_MARGIN = 0.2;
    /** A text still counts as UTF-8 if it has at least this many valid multi-byte sequences per invalid one. */
    private static final int VALID_PER_INVALID = 20;

    /** A mostly ASCII text counts as UTF-8 if it has at least this many bytes per invalid sequence. */
    private static final int BYTES_PER_INVALID = 200;

    /**
     * No other encoding produces this many valid sequences in a row. Later invalid bytes are corruption, for example
     * from a damaged compressed file.
     */
    private static final int CONCLUSIVE_SEQUENCES = 100;

    private static final Set<Encoding> UTF16_ENCODINGS = EnumSet.of(Encoding.UTF_16LE, Encoding.UTF_16BE);

    /**
     * The detection result.
     *
     * @param encoding the detected encoding, or null if no candidate leads clearly
     * @param candidates the likely encodings, best first, or empty if the bytes are not text
     */
    public record Decision(Encoding encoding, List<Encoding> candidates) {
        public Decision {
            candidates = List.copyOf(candidates);
        }

        public static Decision certain(Encoding encoding) {
            return new Decision(encoding, List.of(encoding));
        }
    }

    private record Scored(Encoding encoding, double score) {}

    private EncodingRule() {}

    /** @param sample bytes that start at a character boundary. They may end in the middle of a character */
    public static Decision decide(byte[] sample) {
        if (startsWith(sample, 0xEF, 0xBB, 0xBF)) {
            return Decision.certain(Encoding.UTF_8);
        }
        if (startsWith(sample, 0xFF, 0xFE)) {
            return Decision.certain(Encoding.UTF_16LE);
        }
        if (startsWith(sample, 0xFE, 0xFF)) {
            return Decision.certain(Encoding.UTF_16BE);
        }
        boolean hasNulBytes = hasZero(sample);
        Utf8Count utf8 = Utf8Count.of(sample);
        if (utf8.leadingValid() >= CONCLUSIVE_SEQUENCES
                || (!hasNulBytes && utf8.invalid() * VALID_PER_INVALID <= utf8.valid())) {
            return Decision.certain(Encoding.UTF_8);
        }
        List<Scored> scored = new ArrayList<>();
        for (Encoding encoding : Encoding.values()) {
            // Only UTF-16 text can contain zero bytes.
            if (encoding != Encoding.UTF_8
                    && encoding.isDetectable()
                    && (!hasNulBytes || UTF16_ENCODINGS.contains(encoding))) {
                scored.add(new Scored(encoding, CommonCharacters.commonFraction(encoding, sample)));
            }
        }
        scored.sort(Comparator.comparingDouble(Scored::score).reversed());
        Scored best = scored.get(0);
        if (best.score() >= MIN_SCORE && best.score() >= scored.get(1).score() + MIN_MARGIN) {
            return Decision.certain(best.encoding());
        }
        if (!hasNulBytes && utf8.invalid() * BYTES_PER_INVALID <= sample.length) {
            // Records with invalid bytes are quarantined individually, and the rest of the file is read.
            return Decision.certain(Encoding.UTF_8);
        }
        return new Decision(
                null,
                scored.stream()
                        .filter(candidate -> candidate.score() > MIN_SCORE / 2)
                        .limit(3)
                        .map(Scored::encoding)
                        .toList());
    }

    private static boolean startsWith(byte[] sample, int... bom) {
        if (sample.length < bom.length) {
            return false;
        }
        for (int i = 0; i < bom.length; i++) {
            if ((sample[i] & 0xFF) != bom[i]) {
                return false;
            }
        }
        return true;
    }

    private static boolean hasZero(byte[] sample) {
        for (byte b : sample) {
            if (b == 0) {
                return true;
            }
        }
        return false;
    }
}

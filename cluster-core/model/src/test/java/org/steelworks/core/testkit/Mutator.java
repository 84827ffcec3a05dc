package org.steelworks.core.testkit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

/**
 * Generates malformed inputs from valid samples. It flips bits, deletes and repeats ranges, splices in other samples,
 * and replaces binary or textual numbers with extreme values. The same seed gives the same inputs.
 */
public final class Mutator {
    private static final int MAX_BYTES = 1 << 16;
    private static final long[] EXTREME_NUMBERS = {
        0, 1, -1, 127, 128, 255, 65_535, Integer.MAX_VALUE, Integer.MIN_VALUE, 1L << 32, Long.MAX_VALUE, Long.MIN_VALUE
    };
    private static final List<String> TEXT_NUMBERS = List.of(
            "0",
            "-1",
            "2147483647",
            "2147483648",
            "9223372036854775807",
            "9223372036854775808",
            "1e999",
            "-0.0",
            "0x10",
            "1_0",
            "NaN",
            ".inf",
            "99999999999999999999999999999999999999999999999999999999999999999999999999999999");

    private final List<byte[]> samples;
    private final Random random;

    public Mutator(List<byte[]> samples, Random random) {
        this.samples = List.copyOf(samples);
        this.random = random;
    }

    /** Returns the next mutated input, of at most 64 KiB. It may happen to be valid. */
    public byte[] next() {
        byte[] bytes = sample().clone();
        for (int i = random.nextInt(4); i >= 0; i--) {
            bytes = mutate(bytes);
        }
        return bytes.length > MAX_BYTES ? Arrays.copyOf(bytes, MAX_BYTES) : bytes;
    }

    private byte[] sample() {
        return samples.get(random.nextInt(samples.size()));
    }

    private byte[] mutate(byte[] bytes) {
        if (bytes.length == 0) {
            return new byte[] {(byte) random.nextInt()};
        }
        int from = random.nextInt(bytes.length);
        int to = from + random.nextInt(Math.min(bytes.length - from, random.nextBoolean() ? 8 : MAX_BYTES)) + 1;
        byte[] part = Arrays.copyOfRange(bytes, from, to);
        return switch (random.nextInt(10)) {
            case 0, 1 -> splice(bytes, from, from + 1, new byte[] {(byte) (bytes[from] ^ 1 << random.nextInt(8))});
            case 2 -> splice(bytes, from, from + 1, new byte[] {(byte) random.nextInt()});
            case 3 -> Arrays.copyOf(bytes, from);
            case 4 -> splice(bytes, from, to, new byte[0]);
            case 5 -> splice(bytes, from, from, repeated(part));
            case 6 -> splice(bytes, from, to, randomSlice(sample()));
            case 7 -> splice(bytes, from, Math.min(bytes.length, from + (random.nextBoolean() ? 4 : 8)), number());
            default -> replaceTextNumber(bytes, from);
        };
    }

    private static byte[] splice(byte[] bytes, int from, int to, byte[] replacement) {
        ByteArrayOutputStream out = new ByteArrayOutputStream(bytes.length + replacement.length);
        out.write(bytes, 0, from);
        out.writeBytes(replacement);
        out.write(bytes, to, bytes.length - to);
        return out.toByteArray();
    }

    private byte[] repeated(byte[] part) {
        int times = Math.min(random.nextInt(8) == 0 ? 20_000 : 1 + random.nextInt(4), MAX_BYTES / part.length + 1);
        ByteArrayOutputStream out = new ByteArrayOutputStream(part.length * times);
        for (int i = 0; i < times; i++) {
            out.writeBytes(part);
        }
        return out.toByteArray();
    }

    private byte[] randomSlice(byte[] other) {
        int from = random.nextInt(other.length + 1);
        return Arrays.copyOfRange(other, from, from + random.nextInt(other.length - from + 1));
    }

    /** Encodes an extreme number in four or eight bytes with a random byte order. */
    private byte[] number() {
        long number = EXTREME_NUMBERS[random.nextInt(EXTREME_NUMBERS.length)];
        int length = random.nextBoolean() ? Integer.BYTES : Long.BYTES;
        boolean littleEndian = random.nextBoolean();
        byte[] bytes = new byte[length];
        for (int i = 0; i < length; i++) {
            bytes[littleEndian ? i : length - 1 - i] = (byte) (number >>> (8 * i));
        }
        return bytes;
    }

    /** Replaces the next run of digits with an extreme number. */
    private byte[] replaceTextNumber(byte[] bytes, int from) {
        int start = from;
        while (start < bytes.length && !isDigit(bytes[start])) {
            start++;
        }
        int end = start;
        while (end < bytes.length && isDigit(bytes[end])) {
            end++;
        }
        return splice(
                bytes,
                start,
                end,
                TEXT_NUMBERS.get(random.nextInt(TEXT_NUMBERS.size())).getBytes(ISO_8859_1));
    }

    private static boolean isDigit(byte b) {
        return b >= '0' && b <= '9';
    }
}

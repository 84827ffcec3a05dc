package org.steelworks.core.example;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Encodes a prompt and its dataset row as an int array: the token count, the tokens, the row's length in bytes, and its
 * UTF-8 bytes packed four to an int.
 */
public final class PromptSample {
    private static final int LENGTH_FIELDS = 2;

    private PromptSample() {}

    /** Returns the number of ints needed for the given token and byte counts. */
    public static int length(int tokens, int bytes) {
        return LENGTH_FIELDS + tokens + (bytes + Integer.BYTES - 1) / Integer.BYTES;
    }

    /**
     * Builds a sample.
     *
     * @param row the dataset row as JSON, which the reward function needs
     * @param length the fixed sample length in ints
     */
    public static int[] of(int[] prompt, String row, int length) {
        byte[] bytes = row.getBytes(StandardCharsets.UTF_8);
        if (length(prompt.length, bytes.length) > length) {
            throw new IllegalArgumentException("a prompt of " + prompt.length + " tokens and a row of " + bytes.length
                    + " bytes need more than " + length + " numbers");
        }
        int[] sample = new int[length];
        sample[0] = prompt.length;
        System.arraycopy(prompt, 0, sample, 1, prompt.length);
        sample[1 + prompt.length] = bytes.length;
        ByteBuffer packed = ByteBuffer.allocate((bytes.length + Integer.BYTES - 1) / Integer.BYTES * Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN);
        packed.put(0, bytes)
                .asIntBuffer()
                .get(sample, LENGTH_FIELDS + prompt.length, packed.capacity() / Integer.BYTES);
        return sample;
    }

    /** Tokens of the prompt. */
    public static int[] prompt(int[] sample) {
        return Arrays.copyOfRange(sample, 1, 1 + sample[0]);
    }

    /** Returns the dataset row as JSON. */
    public static String row(int[] sample) {
        int lengthIndex = 1 + sample[0];
        ByteBuffer packed = ByteBuffer.allocate((sample.length - lengthIndex - 1) * Integer.BYTES)
                .order(ByteOrder.LITTLE_ENDIAN);
        packed.asIntBuffer().put(sample, lengthIndex + 1, sample.length - lengthIndex - 1);
        return new String(packed.array(), 0, sample[lengthIndex], StandardCharsets.UTF_8);
    }
}

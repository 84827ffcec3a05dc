package org.steelworks.core.example;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A prompt as the numbers of one sample: how many tokens it has and these, then how many bytes the row of its file has and these,
 * four to a number.
 */
public final class PromptSample {
    private static final int COUNTS = 2;

    private PromptSample() {}

    /** Numbers of a sample with so many tokens and bytes at most. */
    public static int length(int tokens, int bytes) {
        return COUNTS + tokens + (bytes + Integer.BYTES - 1) / Integer.BYTES;
    }

    /**
     * Puts a sample together.
     *
     * @param row of the file, as JSON: what its reward needs
     * @param length of all samples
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
        packed.put(0, bytes).asIntBuffer().get(sample, COUNTS + prompt.length, packed.capacity() / Integer.BYTES);
        return sample;
    }

    /** Tokens of the prompt. */
    public static int[] prompt(int[] sample) {
        return Arrays.copyOfRange(sample, 1, 1 + sample[0]);
    }

    /** The row of its file, as JSON. */
    public static String row(int[] sample) {
        int at = 1 + sample[0];
        ByteBuffer packed =
                ByteBuffer.allocate((sample.length - at - 1) * Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        packed.asIntBuffer().put(sample, at + 1, sample.length - at - 1);
        return new String(packed.array(), 0, sample[at], StandardCharsets.UTF_8);
    }
}

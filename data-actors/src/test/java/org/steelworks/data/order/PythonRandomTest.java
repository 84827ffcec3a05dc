package org.steelworks.data.order;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Tests {@link PythonRandom} against Python 3.11: {@code python3 -c 'import random; random.seed(666);
 * print(random.sample(range(N), K))'}.
 */
class PythonRandomTest {
    private static int[] sample(int n, int count) {
        return new PythonRandom(666).sample(n, count);
    }

    @Test
    void shouldSampleFromAListAsPythonDoes() {
        assertThat(sample(10, 2)).containsExactly(7, 6);
        assertThat(sample(20, 6)).containsExactly(14, 12, 13, 9, 0, 18);
        assertThat(sample(100, 25)).startsWith(58, 48, 55, 36, 64, 1, 70, 93);
        assertThat(sample(7, 1)).containsExactly(3);
        assertThat(sample(7, 0)).isEmpty();
    }

    /**
     * Code-Feedback's size is just above the threshold at which Python switches to rejection sampling. UltraFeedback's
     * is just below.
     */
    @Test
    void shouldMatchPythonAtSteelLlmsDatasetSizes() throws NoSuchAlgorithmException {
        int[] codeFeedback = sample(66_383, 13_667);
        assertThat(codeFeedback)
                .startsWith(59_784, 49_417, 56_934, 37_158, 65_618)
                .endsWith(60_245);
        assertThat(digest(codeFeedback)).isEqualTo("500380425b11b7872b213817ead7172124c8b8d4ae694eb4c96cd803d50d4078");
        int[] ultraFeedback = sample(60_917, 13_600);
        assertThat(ultraFeedback)
                .startsWith(29_892, 59_200, 24_708, 28_467, 18_579)
                .endsWith(1_048);
        assertThat(digest(ultraFeedback)).isEqualTo("4e6e245ee52eea72318dfaa8a94470b17a7ff5461f9e10cce995bb434c7d9227");
    }

    @Test
    void shouldRejectASampleLargerThanThePopulation() {
        assertThatThrownBy(() -> sample(3, 4)).hasMessageContaining("4 of 3");
    }

    /** Hashes the comma-separated numbers. */
    private static String digest(int[] numbers) throws NoSuchAlgorithmException {
        String text = Arrays.stream(numbers).mapToObj(Integer::toString).collect(Collectors.joining(","));
        return HexFormat.of()
                .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.US_ASCII)));
    }
}

package org.steelworks.data.clean.flow;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TraceSampleTest {
    @ParameterizedTest
    @CsvSource({"1, 1", "2, 1", "3, 7", "4, 50", "5, 999", "6, 1000", "7, 2000"})
    void shouldKeepTheSmallestHashesInAnyOrder(long seed, int sampleSize) {
        Random random = new Random(seed);
        TraceSample sample = new TraceSample(sampleSize);
        TreeSet<Long> smallest = new TreeSet<>();
        List<Long> acceptedHashes = new ArrayList<>();
        for (int i = 0; i < 1000; i++) {
            long hash = random.nextLong();
            boolean candidate = sample.isCandidate(hash);
            boolean accepted = sample.offer(hash);
            smallest.add(hash);
            if (smallest.size() > sampleSize) {
                smallest.pollLast();
            }
            assertThat(accepted).isEqualTo(smallest.contains(hash));
            // The early check must not reject a hash that belongs in the sample.
            assertThat(candidate).isEqualTo(accepted);
            if (accepted) {
                acceptedHashes.add(hash);
            }
        }
        assertThat(acceptedHashes.stream().filter(sample::isCandidate)).containsExactlyInAnyOrderElementsOf(smallest);
    }
}

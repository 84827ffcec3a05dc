package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class StopStringMatcherTest {
    private static final int CASES = 20_000;

    @Test
    void shouldHoldBackOnlyAPossibleStopPrefix() {
        StopStringMatcher matcher = new StopStringMatcher(List.of("\n\nQ", "END"));
        assertThat(matcher.accept("one\n")).isEqualTo("one");
        assertThat(matcher.accept("two")).isEqualTo("\ntwo");
        assertThat(matcher.accept(" EN")).isEqualTo(" ");
        assertThat(matcher.accept("E")).isEqualTo("EN");
        assertThat(matcher.flush()).isEqualTo("E");
        assertThat(matcher.found()).isFalse();
    }

    @Test
    void shouldEmitNothingAfterAStopString() {
        StopStringMatcher matcher = new StopStringMatcher(List.of("。", "END"));
        assertThat(matcher.accept("好的。再见")).isEqualTo("好的");
        assertThat(matcher.found()).isTrue();
        assertThat(matcher.accept("more")).isEmpty();
        assertThat(matcher.flush()).isEmpty();
    }

    @Test
    void shouldNotDependOnChunkBoundaries() {
        Random random = new Random(3);
        for (int trial = 0; trial < CASES; trial++) {
            String answer = randomLetters(random, random.nextInt(14));
            List<String> stops = new ArrayList<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                stops.add(randomLetters(random, 1 + random.nextInt(4)));
            }
            int end = firstStop(answer, stops);
            StopStringMatcher matcher = new StopStringMatcher(stops);
            StringBuilder emitted = new StringBuilder();
            for (int offset = 0; offset < answer.length(); ) {
                int next = Math.min(answer.length(), offset + 1 + random.nextInt(4));
                emitted.append(matcher.accept(answer.substring(offset, next)));
                assertThat(emitted.length()).isLessThanOrEqualTo(end);
                offset = next;
            }
            emitted.append(matcher.flush());
            assertThat(emitted.toString()).as("%s without %s", answer, stops).isEqualTo(answer.substring(0, end));
            assertThat(matcher.found()).isEqualTo(stops.stream().anyMatch(answer::contains));
        }
    }

    private static String randomLetters(Random random, int length) {
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < length; i++) {
            text.append((char) ('a' + random.nextInt(3)));
        }
        return text.toString();
    }

    /**
     * Returns the expected truncation offset: the start of the stop string that ends first, or of the longest one in a
     * tie.
     */
    private static int firstStop(String answer, List<String> stops) {
        for (int end = 1; end <= answer.length(); end++) {
            int start = end;
            for (String stop : stops) {
                if (answer.substring(0, end).endsWith(stop)) {
                    start = Math.min(start, end - stop.length());
                }
            }
            if (start < end) {
                return start;
            }
        }
        return answer.length();
    }
}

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
        StopStringMatcher text = new StopStringMatcher(List.of("\n\nQ", "END"));
        assertThat(text.accept("one\n")).isEqualTo("one");
        assertThat(text.accept("two")).isEqualTo("\ntwo");
        assertThat(text.accept(" EN")).isEqualTo(" ");
        assertThat(text.accept("E")).isEqualTo("EN");
        assertThat(text.flush()).isEqualTo("E");
        assertThat(text.found()).isFalse();
    }

    @Test
    void shouldEmitNothingAfterAStopString() {
        StopStringMatcher text = new StopStringMatcher(List.of("。", "END"));
        assertThat(text.accept("好的。再见")).isEqualTo("好的");
        assertThat(text.found()).isTrue();
        assertThat(text.accept("more")).isEmpty();
        assertThat(text.flush()).isEmpty();
    }

    @Test
    void shouldNotDependOnChunkBoundaries() {
        Random random = new Random(3);
        for (int number = 0; number < CASES; number++) {
            String answer = letters(random, random.nextInt(14));
            List<String> stops = new ArrayList<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                stops.add(letters(random, 1 + random.nextInt(4)));
            }
            int end = firstStop(answer, stops);
            StopStringMatcher text = new StopStringMatcher(stops);
            StringBuilder emitted = new StringBuilder();
            for (int at = 0; at < answer.length(); ) {
                int next = Math.min(answer.length(), at + 1 + random.nextInt(4));
                emitted.append(text.accept(answer.substring(at, next)));
                assertThat(emitted.length()).isLessThanOrEqualTo(end);
                at = next;
            }
            emitted.append(text.flush());
            assertThat(emitted.toString()).as("%s without %s", answer, stops).isEqualTo(answer.substring(0, end));
            assertThat(text.found()).isEqualTo(stops.stream().anyMatch(answer::contains));
        }
    }

    private static String letters(Random random, int length) {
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

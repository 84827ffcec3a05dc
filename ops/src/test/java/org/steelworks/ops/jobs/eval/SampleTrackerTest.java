package org.steelworks.ops.jobs.eval;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.jobs.eval.SampleTracker.Slice;

class SampleTrackerTest {
    private static Map<String, Long> samples() {
        Map<String, Long> samples = new LinkedHashMap<>();
        samples.put("arts", 6L);
        samples.put("law", 1L);
        return samples;
    }

    @Test
    void shouldShareOutSlicesInOrderAndCountAnswersOnce() {
        SampleTracker book = new SampleTracker(samples(), (task, sample) -> false);

        assertThat(book.deal("a")).contains(new Slice("arts", 0, 4));
        assertThat(book.deal("b")).contains(new Slice("arts", 4, 6));
        assertThat(book.deal("a")).as("it has one").isEmpty();
        assertThat(book.answered("a", 0)).contains("arts");
        assertThat(book.answered("a", 0)).as("told twice").isEmpty();
        assertThat(book.answered("a", 3)).as("one before it was lost").isEmpty();
        assertThat(book.owed("a")).contains(new Slice("arts", 1, 4));
        assertThat(book.answered("b", 4)).contains("arts");
        assertThat(book.answered("b", 5)).contains("arts");
        assertThat(book.deal("b")).contains(new Slice("law", 0, 1));
        assertThat(book.done()).isEqualTo(3);
        assertThat(book.total()).isEqualTo(7);
    }

    @Test
    void shouldGiveWhatALostProcessOwedToTheNext() {
        SampleTracker book = new SampleTracker(samples(), (task, sample) -> false);
        book.deal("a");
        book.answered("a", 0);
        book.lost("a");

        assertThat(book.answered("a", 1)).as("it is not expected any more").isEmpty();
        assertThat(book.deal("b")).contains(new Slice("arts", 1, 4));
    }

    @Test
    void shouldAskForNothingThatWasAnsweredBefore() {
        SampleTracker book = new SampleTracker(samples(), (task, sample) -> task.equals("arts") && sample < 5);

        assertThat(book.done()).isEqualTo(5);
        assertThat(book.deal("a")).contains(new Slice("arts", 5, 6));
        assertThat(book.deal("b")).contains(new Slice("law", 0, 1));
    }
}

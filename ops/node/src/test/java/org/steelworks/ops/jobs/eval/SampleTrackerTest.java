package org.steelworks.ops.jobs.eval;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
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
    void shouldAlignSlicesToBatchesAndSkipAnsweredSamples() {
        SampleTracker tracker =
                new SampleTracker(Map.of("sums", 100L), Map.of("sums", 16), 2, (task, sample) -> sample == 36);

        assertThat(tracker.done()).isEqualTo(1);
        assertThat(tracker.assign("a")).contains(new SampleTracker.Slice("sums", 0, 32));
        assertThat(tracker.assign("b")).contains(new SampleTracker.Slice("sums", 32, 36));
        assertThat(tracker.assign("c")).contains(new SampleTracker.Slice("sums", 37, 64));
    }

    @Test
    void aStoredJobWithoutBatchSizesResumes() throws IOException {
        EvalMetadata stored = EvalMetadata.read("{\"identity\":\"a\",\"device\":{},\"samples\":{\"sums\":9}}");

        assertThat(stored.difference(new EvalMetadata("a", Map.of(), Map.of("sums", 9L), Map.of("sums", 16))))
                .isEmpty();
        assertThat(new SampleTracker(stored.samples(), stored.batches(), 1, (task, sample) -> sample < 2).assign("a"))
                .contains(new SampleTracker.Slice("sums", 2, 4));
    }

    @Test
    void shouldAssignSlicesInOrderAndCountAnswersOnce() {
        SampleTracker tracker = new SampleTracker(samples(), Map.of(), 2, (task, sample) -> false);

        assertThat(tracker.assign("a")).contains(new Slice("arts", 0, 4));
        assertThat(tracker.assign("b")).contains(new Slice("arts", 4, 6));
        assertThat(tracker.assign("a")).as("the process already has a slice").isEmpty();
        assertThat(tracker.recordAnswer("a", 0)).contains("arts");
        assertThat(tracker.recordAnswer("a", 0))
                .as("a duplicate answer is ignored")
                .isEmpty();
        assertThat(tracker.recordAnswer("a", 3))
                .as("an out-of-order answer is ignored")
                .isEmpty();
        assertThat(tracker.outstanding("a")).contains(new Slice("arts", 1, 4));
        assertThat(tracker.recordAnswer("b", 4)).contains("arts");
        assertThat(tracker.recordAnswer("b", 5)).contains("arts");
        assertThat(tracker.assign("b")).contains(new Slice("law", 0, 1));
        assertThat(tracker.done()).isEqualTo(3);
        assertThat(tracker.total()).isEqualTo(7);
    }

    @Test
    void shouldReassignTheSamplesOfALostProcess() {
        SampleTracker tracker = new SampleTracker(samples(), Map.of(), 2, (task, sample) -> false);
        tracker.assign("a");
        tracker.recordAnswer("a", 0);
        tracker.requeue("a");

        assertThat(tracker.recordAnswer("a", 1))
                .as("an answer for a requeued slice is ignored")
                .isEmpty();
        assertThat(tracker.assign("b")).contains(new Slice("arts", 1, 4));
    }

    @Test
    void shouldSkipAnsweredSamples() {
        SampleTracker tracker =
                new SampleTracker(samples(), Map.of(), 2, (task, sample) -> task.equals("arts") && sample < 5);

        assertThat(tracker.done()).isEqualTo(5);
        assertThat(tracker.assign("a")).contains(new Slice("arts", 5, 6));
        assertThat(tracker.assign("b")).contains(new Slice("law", 0, 1));
    }
}

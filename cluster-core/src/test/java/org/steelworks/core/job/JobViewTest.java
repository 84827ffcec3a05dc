package org.steelworks.core.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;

class JobViewTest {
    private static final LeadingMetric STORED = new LeadingMetric("reward", 0.25);
    private static final LeadingMetric LIVE = new LeadingMetric("reward", 0.5);

    private static JobView view(String kind, String dir, JobView.Training training, Trust trust) {
        JobView.Results results = new JobView.Results(1.5, STORED, new LeadingMetric("validation", 0.75));
        return new JobView(
                new JobId("j"),
                "name",
                kind,
                JobState.RUNNING,
                Reason.plain("why"),
                0,
                0,
                0,
                null,
                null,
                0,
                0,
                dir,
                0,
                0,
                null,
                null,
                0,
                training,
                null,
                false,
                results,
                trust,
                null);
    }

    private static LeadingMetric leading(JobView.Training training) {
        return view("grpo", "/d", training, null).leading();
    }

    private static boolean isDoubtful(Trust trust) {
        return view("sft", "/d", null, trust).isDoubtful();
    }

    @Test
    void shouldLeadWithTheLiveFigureOrElseTheStoredOne() {
        assertThat(leading(new JobView.Training(List.of(), "cpu", 1, LIVE))).isEqualTo(LIVE);
        assertThat(leading(new JobView.Training(List.of(), "cpu", 1, null))).isEqualTo(STORED);
        assertThat(leading(null)).isEqualTo(STORED);
    }

    @Test
    void shouldBeDoubtfulOnlyIfItsNewestStepIs() {
        assertThat(isDoubtful(new Trust(Trust.State.DOUBTFUL, Reason.NONE, 0, true, List.of())))
                .isTrue();
        assertThat(isDoubtful(Trust.UNKNOWN)).isFalse();
        assertThat(isDoubtful(null)).isFalse();
    }

    @Test
    void shouldDeriveItsReasonAndWhetherItTrainsOrWasDeleted() {
        assertThat(view("sft", "/d", null, null))
                .extracting(JobView::reason, JobView::trains, JobView::deleted)
                .containsExactly("why", true, false);
        assertThat(view("eval", "", null, null))
                .extracting(JobView::trains, JobView::deleted)
                .containsExactly(false, true);
    }
}

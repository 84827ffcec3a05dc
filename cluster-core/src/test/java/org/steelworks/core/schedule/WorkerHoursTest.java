package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;

class WorkerHoursTest {
    private static final long HOUR = 3_600_000;

    private final WorkerHours record = new WorkerHours();

    private void set(String job, String owner, int workers, int hour) {
        record.set(new JobId(job), owner, workers, hour * HOUR);
    }

    private Map<String, Double> hours(int from, int to) {
        return record.hoursByOwner(from * HOUR, to * HOUR);
    }

    @Test
    void shouldAddUpTheJobsOfEachOwnerInTheOrderOfTheirNames() {
        set("a", "bob", 4, 1);
        set("b", "bob", 1, 2);
        set("c", "ada", 3, 2);
        set("a", "bob", 4, 2);
        set("a", "bob", 2, 3);
        set("c", "ada", 0, 4);

        assertThat(hours(0, 10)).containsExactly(entry("ada", 3.0 * 2), entry("bob", 4.0 * 2 + 2 * 7 + 8));
        assertThat(hours(3, 5)).containsExactly(entry("ada", 3.0), entry("bob", 2.0 * 2 + 2));
    }

    @Test
    void shouldNotListAnOwnerWhoHadNoWorkerInThePeriod() {
        set("a", "ada", 2, 1);
        set("a", "ada", 0, 3);
        set("b", "bob", 0, 4);
        set("c", "eve", 1, 6);

        assertThat(hours(3, 6)).isEmpty();
    }

    @Test
    void shouldLeaveOutAnOutage() {
        set("a", "ada", 2, 1);
        record.skip(4 * HOUR, 9 * HOUR);

        assertThat(hours(0, 10)).containsExactly(entry("ada", 2.0 * 3 + 2));
    }
}

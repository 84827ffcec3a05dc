package org.steelworks.ops.node.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.remote.webhook.Notification.Type.ALERT_CLEARED;
import static org.steelworks.ops.remote.webhook.Notification.Type.ALERT_RAISED;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.remote.webhook.Notification;

class NotificationMachineTest {
    private static final long START_MS = 1_000;

    private final List<Notification> sent = new ArrayList<>();
    private final NotificationMachine machine = new NotificationMachine(START_MS, sent::add);

    private static List<Alert> diskFull(String free) {
        return List.of(new Alert(Alert.Kind.DISK_FULL, "n1", 0, List.of("n1", "/data", free), Reason.NONE));
    }

    private static JobView job(JobState state, long changedMs) {
        return new JobView(
                new JobId("sft-1"),
                "mine",
                "sft",
                state,
                Reason.NONE,
                0,
                3,
                9,
                null,
                null,
                0,
                1,
                "/run",
                0,
                changedMs,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
    }

    @Test
    void shouldRaiseAndClearAnAlertOnceAlthoughItChangesAndFlaps() {
        machine.role(true, START_MS);
        machine.alerts(diskFull("9 MB"), 2_000);
        machine.alerts(List.of(), 4_000);
        machine.alerts(diskFull("8 MB"), 6_000);
        machine.alerts(List.of(), 20_000);
        assertThat(sent).hasSize(1);
        machine.alerts(List.of(), 22_000);
        machine.alerts(List.of(), 60_000);
        machine.alerts(diskFull("7 MB"), 62_000);

        assertThat(sent).extracting(Notification::type).containsExactly(ALERT_RAISED, ALERT_CLEARED, ALERT_RAISED);
        assertThat(sent.get(0).text()).startsWith("Urgent: The disk of n1 is full: 9 MB left at /data. Delete");
    }

    @Test
    void shouldReportAnAcknowledgementAndANewOccurrenceButNotRaiseAnAcknowledgedAlert() {
        Alert open = diskFull("9 MB").get(0);
        Alert seen = open.with(new Acknowledgement(open.id(), "ada", 1));
        machine.role(true, START_MS);

        machine.alerts(List.of(seen), 2_000);
        assertThat(sent).isEmpty();
        machine.alerts(List.of(seen, open), 4_000);
        machine.alerts(List.of(open, seen), 6_000);
        machine.alerts(List.of(seen), 8_000);
        machine.alerts(List.of(seen), 30_000);
        machine.alerts(List.of(), 50_000);

        assertThat(sent)
                .extracting(Notification::type)
                .containsExactly(ALERT_RAISED, Notification.Type.ALERT_ACKNOWLEDGED, ALERT_CLEARED);
        assertThat(sent.get(1).text()).startsWith("Acknowledged by ada: The disk of n1 is full");
    }

    @Test
    void shouldReportEachEndOfAJobOnceAndNoneFromBeforeTheStart() {
        machine.role(true, START_MS);
        machine.job(job(JobState.FAILED, 500));
        machine.alerts(List.of(new Alert(Alert.Kind.JOB_FAILED, "sft-1", 500, List.of("sft-1"), Reason.NONE)), 2_000);
        machine.job(job(JobState.RUNNING, 3_000));
        machine.job(job(JobState.STOPPED, 4_000));
        machine.job(job(JobState.STOPPED, 4_000));
        machine.job(job(JobState.FAILED, 5_000));

        assertThat(sent)
                .extracting(Notification::text)
                .containsExactly("Job sft-1 (mine) stopped at step 3 of 9", "Job sft-1 (mine) failed at step 3 of 9");
    }

    @Test
    void shouldGiveAStartingNodeAMinuteToFindTheScheduler() {
        List<Alert> alerts = List.of(new Alert(Alert.Kind.NO_SCHEDULER, "", START_MS, List.of(), Reason.NONE));
        machine.role(true, START_MS);
        machine.alerts(alerts, 20_000);
        assertThat(sent).isEmpty();

        machine.alerts(alerts, 62_000);
        assertThat(sent).extracting(Notification::type).containsExactly(ALERT_RAISED);
    }

    @Test
    void shouldSendOnlyRecentEventsWhenAStandbyTakesOver() {
        machine.role(false, START_MS);
        machine.alerts(diskFull("9 MB"), 2_000);
        machine.job(job(JobState.FAILED, 90_000));
        assertThat(sent).isEmpty();

        machine.role(true, 100_000);
        machine.alerts(List.of(), 100_000);

        assertThat(sent).extracting(Notification::type).containsExactly(Notification.Type.JOB_ENDED, ALERT_CLEARED);
    }

    @Test
    void shouldClearItsOwnAlertsAfterAnotherNodeBecomesTheSender() {
        machine.role(true, START_MS);
        machine.alerts(diskFull("9 MB"), 2_000);
        machine.role(false, 30_000);
        machine.alerts(List.of(), 30_000);

        assertThat(sent).extracting(Notification::type).containsExactly(ALERT_RAISED, ALERT_CLEARED);
    }
}

package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.WitnessLink;
import org.steelworks.ops.transfer.standby.CopyHealth;

class ControlAlertsTest {
    private static final long NOW_MS = 1_700_000_000_000L;
    private static final long DAY_MS = 86_400_000;

    private static List<Alert.Kind> alerts(SchedulerNotice.Journal journal, NodeDuties... nodes) {
        return ControlAlerts.decide(new ControlPlane("node-1", true, journal, List.of(nodes)), NOW_MS).stream()
                .map(Alert::kind)
                .toList();
    }

    private static List<Alert.Kind> alerts(long certificateDays, long databaseMs, CopyHealth.Report copies) {
        return alerts(
                SchedulerNotice.Journal.UNKNOWN,
                new NodeDuties(
                        "node-2",
                        NOW_MS + certificateDays * DAY_MS,
                        new NodeDuties.Failure(NOW_MS - databaseMs, "refused"),
                        copies));
    }

    @Test
    void shouldAlertOnlyOnLastingProblems() {
        assertThat(alerts(31, 29_000, new CopyHealth.Report(299_000, NOW_MS - 29_000, "full")))
                .isEmpty();
        assertThat(alerts(29, 0, null)).containsExactly(Alert.Kind.CERTIFICATE_ENDS);
        assertThat(alerts(31, 30_000, null)).containsExactly(Alert.Kind.DATABASE_UNREACHABLE);
        assertThat(alerts(31, 0, new CopyHealth.Report(300_000, 0, ""))).containsExactly(Alert.Kind.COPY_BEHIND);
        assertThat(alerts(31, 0, new CopyHealth.Report(300_000, NOW_MS - 30_000, "full")))
                .containsExactly(Alert.Kind.COPY_FAILS);
    }

    @Test
    void shouldReportARecoveryForADay() {
        assertThat(alerts(new SchedulerNotice.Journal("", 1, Recovery.at(NOW_MS - DAY_MS + 1), List.of())))
                .containsExactly(Alert.Kind.JOURNAL_WENT_BACK);
        assertThat(alerts(new SchedulerNotice.Journal("", 1, Recovery.at(NOW_MS - DAY_MS), List.of())))
                .isEmpty();
    }

    private static String headline(String language, long knownUntilMs, Recovery.Kind... kinds) {
        Recovery recovery = Recovery.at(NOW_MS).knownUntil(knownUntilMs);
        for (Recovery.Kind kind : kinds) {
            recovery = recovery.with(kind, List.of("name"));
        }
        SchedulerNotice.Journal journal = new SchedulerNotice.Journal("", 1, recovery, List.of());
        Alert alert = ControlAlerts.decide(new ControlPlane("node-1", true, journal, List.of()), NOW_MS)
                .get(0);
        assertThat(alert.kind()).isEqualTo(Alert.Kind.JOURNAL_WENT_BACK);
        return new AlertMessages(language).description(alert);
    }

    @Test
    void shouldSayInTheHeadlineWhatMayBeLost() {
        String returned = "revoked tokens and deleted jobs may have returned";
        String recovered = "every change that the control nodes remember was recovered";

        assertThat(headline("en", 5, Recovery.Kind.JOBS, Recovery.Kind.REVOCATIONS))
                .contains(recovered);
        assertThat(headline("en", 5, Recovery.Kind.JOBS, Recovery.Kind.BACKUP)).contains("from a backup", returned);
        assertThat(headline("zh", 0, Recovery.Kind.BACKUP)).contains("已吊销的令牌");
        assertThat(headline("en", 0, Recovery.Kind.RESTORED_NODE))
                .contains("A control node was restored")
                .doesNotContain("back in time");
        assertThat(headline("en", 5, Recovery.Kind.RESTORED_NODE)).contains(recovered);
        assertThat(headline("en", 0, Recovery.Kind.RESTORED_NODE, Recovery.Kind.REVOCATIONS))
                .contains(recovered);
        for (Recovery.Kind loss :
                List.of(Recovery.Kind.LATER_FOLDERS, Recovery.Kind.UNKNOWN_FOLDERS, Recovery.Kind.LOST_JOBS)) {
            assertThat(headline("en", 5, Recovery.Kind.JOBS, loss)).contains("not fully recovered", returned);
        }
    }

    @Test
    void shouldReportANodeOnceIfBothOfItsWitnessesFail() {
        WitnessLink.Problem problem = new WitnessLink.Problem("node-2", NOW_MS - 30_000, "full");

        assertThat(alerts(new SchedulerNotice.Journal("", 1, null, List.of(problem, problem))))
                .containsExactly(Alert.Kind.COPY_FAILS);
    }
}

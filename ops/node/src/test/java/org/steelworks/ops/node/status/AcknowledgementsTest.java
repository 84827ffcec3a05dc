package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.node.status.Acknowledgements.RETURN_WITHIN_MS;
import static org.steelworks.ops.node.status.Acknowledgements.STALE_VIEWS_MS;

import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.witness.Recovery;

class AcknowledgementsTest {
    private static final Alert DISK = disk("/data", "9 GB", 5);
    private static final Acknowledgement SEEN = new Acknowledgement(DISK.id(), "ada", 7);

    private final Acknowledgements board = new Acknowledgements();

    private static Alert disk(String path, String free, long sinceMs) {
        return new Alert(Alert.Kind.DISK_LOW, "n1", sinceMs, List.of("n1", path, free), Reason.NONE);
    }

    private boolean notice(String scheduler, long nowMs, Acknowledgement... all) {
        return board.onNotice(
                new SchedulerNotice(
                        scheduler, true, Reason.NONE, 0, null, SchedulerNotice.Journal.UNKNOWN, List.of(all)),
                nowMs);
    }

    private List<Alert> at(long nowMs, Alert... alerts) {
        return board.apply(List.of(alerts), true, nowMs);
    }

    @Test
    void shouldCoverAConditionWhileItLastsButNotItsReturn() {
        Alert worse = disk("/data", "8 GB", 6);
        Alert other = disk("/scratch", "9 GB", 5);
        assertThat(notice("a", 0, SEEN)).isTrue();
        assertThat(notice("a", 1, SEEN)).isFalse();

        assertThat(at(1_000_000, worse, other)).containsExactly(worse.with(SEEN), other);
        assertThat(board.ended()).isEmpty();

        at(1_000_001);
        assertThat(at(1_000_002, DISK)).containsExactly(DISK);
        assertThat(board.ended()).containsExactly(SEEN);

        Acknowledgement again = new Acknowledgement(DISK.id(), "bob", 8);
        notice("a", 1_000_003, again);
        assertThat(at(1_000_004, DISK)).containsExactly(DISK.with(again));
        assertThat(board.ended()).isEmpty();
    }

    @Test
    void shouldWaitForAnAlertAfterAStartAndAfterAFailover() {
        notice("a", 0, SEEN);
        at(RETURN_WITHIN_MS - 1);
        assertThat(at(RETURN_WITHIN_MS, DISK)).containsExactly(DISK.with(SEEN));

        long failoverMs = 2 * RETURN_WITHIN_MS;
        board.apply(List.of(), false, failoverMs - 1);
        board.onNotice(
                new SchedulerNotice("b", true, Reason.NONE, 0, null, SchedulerNotice.Journal.UNKNOWN, null),
                failoverMs);
        assertThat(at(failoverMs + STALE_VIEWS_MS - 1, DISK)).containsExactly(DISK.with(SEEN));
        notice("b", failoverMs + STALE_VIEWS_MS, SEEN);
        at(failoverMs + RETURN_WITHIN_MS - 1);

        assertThat(at(failoverMs + RETURN_WITHIN_MS, DISK)).containsExactly(DISK.with(SEEN));
        assertThat(board.ended()).isEmpty();
    }

    @Test
    void shouldTakeALateAlertForANewOneButNotEndWhatOnlyAnotherBoardHas() {
        notice("a", 0, SEEN);

        at(RETURN_WITHIN_MS);
        assertThat(board.ended()).isEmpty();

        assertThat(at(RETURN_WITHIN_MS + 1, DISK)).containsExactly(DISK);
        assertThat(board.ended()).containsExactly(SEEN);
    }

    @Test
    void shouldGiveANewEventANewIdEvenIfTheAlertNeverWentAway() {
        Alert first = new Alert(Alert.Kind.JOB_FAILED, "sft-0001", 5, List.of(), Reason.NONE);
        List<Alert> later = AlertRule.withOriginalStartTimes(List.of(first), List.of(first.since(6)));
        Recovery recovery = Recovery.at(5);

        assertThat(later.get(0).id()).isNotEqualTo(first.id());
        assertThat(id(recovery.continuedAt(6))).isNotEqualTo(id(recovery));
    }

    private static String id(Recovery recovery) {
        SchedulerNotice.Journal journal = new SchedulerNotice.Journal("", 1, recovery, List.of());
        return ControlAlerts.decide(new ControlPlane("a", true, journal, List.of()), 9)
                .get(0)
                .id();
    }

    @Test
    void shouldKeepOnlyTheNewestAcknowledgements() {
        List<Acknowledgement> full = IntStream.range(0, Acknowledgement.MAX_KEPT)
                .mapToObj(i -> new Acknowledgement("id" + i, "ada", i))
                .toList();

        assertThat(Acknowledgement.change(full, List.of(SEEN), List.of()))
                .hasSameSizeAs(full)
                .startsWith(full.get(1))
                .endsWith(SEEN);
    }
}

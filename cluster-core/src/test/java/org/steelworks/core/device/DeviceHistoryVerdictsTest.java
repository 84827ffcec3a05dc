package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.device.Histories.WRONG;
import static org.steelworks.core.device.Histories.finding;
import static org.steelworks.core.device.Histories.fork;
import static org.steelworks.core.device.Histories.found;
import static org.steelworks.core.device.Histories.history;
import static org.steelworks.core.device.Histories.work;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Histories.WorkBuilder;

/** How audits, disputes and findings change a history, and what a fork inherits. */
class DeviceHistoryVerdictsTest {
    private static WorkBuilder ended(String worker, long from, long to) {
        return work(worker).steps(from, to).during(100, 200);
    }

    @Test
    void shouldVouchForTheTrainingDevicesAndBeginTheirNextWork() {
        DeviceHistory before = history(work("a").on("GPU-1").generation(2), ended("b", 1, 5));

        assertThat(before.onCleanAudit(10, 300))
                .isEqualTo(history(
                        work("a")
                                .on("GPU-1")
                                .generation(2)
                                .steps(1, 10)
                                .during(100, 300)
                                .audited(),
                        work("a").on("GPU-1").generation(2).from(11).since(300),
                        ended("b", 1, 5)));
    }

    @Test
    void shouldVouchForTheEarlierWorkOfACardButNotForThatOfItsPredecessor() {
        DeviceHistory before = history(
                ended("b", 1, 2).on("GPU-1"),
                ended("a", 1, 2).on("GPU-2"),
                ended("a", 3, 4).onUnknownDevice(),
                ended("c", 3, 4).onUnknownDevice(),
                work("").steps(1, 2).undated(),
                work("a").on("GPU-1").from(5));

        assertThat(before.onCleanAudit(10, 300))
                .isEqualTo(history(
                        ended("b", 1, 2).on("GPU-1").audited(),
                        ended("a", 1, 2).on("GPU-2"),
                        ended("a", 3, 4).onUnknownDevice().audited(),
                        ended("c", 3, 4).onUnknownDevice(),
                        work("").steps(1, 2).undated(),
                        work("a").on("GPU-1").steps(5, 10).during(100, 300).audited(),
                        work("a").on("GPU-1").from(11).since(300)));
    }

    @Test
    void shouldNotLetOneUnknownDeviceVouchForAnother() {
        WorkBuilder anonymous = work("").steps(1, 2).undated();
        DeviceHistory before = history(anonymous, work("a").onUnknownDevice().from(3));

        assertThat(before.onCleanAudit(10, 300).work()).startsWith(anonymous.build());
    }

    @Test
    void shouldNotLiftADoubtWithALaterCleanAudit() {
        DeviceHistory doubtful = history(work("a").foundBy("finder"));

        assertThat(doubtful.onCleanAudit(10, 300)).isEqualTo(doubtful);
    }

    @Test
    void shouldDropWorkWithoutStepsAtAnAudit() {
        DeviceHistory before = history(ended("b", 6, 5), work("a").from(13));

        assertThat(before.onCleanAudit(10, 300))
                .isEqualTo(history(work("a").from(13).since(300)));
    }

    @Test
    void shouldJoinOnlyTheAdjacentAuditedWorkOfOneDevice() {
        DeviceHistory before = history(
                ended("b", 1, 2),
                ended("a", 1, 3).on("GPU-1").audited(),
                ended("a", 4, 5).audited(),
                work("a").steps(7, 8).during(210, 220).audited(),
                work("a").from(9).since(230).generation(3));

        assertThat(before.onCleanAudit(10, 300))
                .isEqualTo(history(
                        ended("b", 1, 2),
                        ended("a", 1, 3).on("GPU-1").audited(),
                        ended("a", 4, 5).audited(),
                        work("a").steps(7, 10).during(210, 300).generation(3).audited(),
                        work("a").from(11).since(300).generation(3)));
    }

    @Test
    void shouldNotJoinDoubtfulWorkToAuditedWork() {
        DeviceHistory mixed = history(
                ended("a", 1, 3).audited(),
                ended("a", 4, 5).foundBy("finder"),
                ended("a", 6, 7).audited());

        assertThat(mixed.onCleanAudit(10, 300)).isEqualTo(mixed);
    }

    private static Work dispute(String worker, long from) {
        return Work.undated(worker, from, 20L, Trust.State.DOUBTFUL);
    }

    @Test
    void shouldGiveADisputeTheDeviceAndTimesOfTheWorkThatReachesItsFirstStep() {
        DeviceHistory history = history(
                work("b"),
                ended("a", 1, 10).on("GPU-1").foundBy("finder"),
                work("a").on("GPU-2").from(11).since(250).generation(2));

        assertThat(history.dated(dispute("a", 10)))
                .isEqualTo(ended("a", 10, 20).on("GPU-1").doubtful().build());
        assertThat(history.dated(dispute("a", 11)))
                .isEqualTo(work("a")
                        .on("GPU-2")
                        .steps(11, 20)
                        .since(250)
                        .generation(2)
                        .doubtful()
                        .build());
    }

    @Test
    void shouldDateADisputeByWorkThatFinishedNoStep() {
        assertThat(history(ended("a", 11, 10).recordedTo(14)).dated(dispute("a", 11)))
                .isEqualTo(ended("a", 11, 20).doubtful().build());
    }

    @Test
    void shouldDateADisputeBeforeTheCleanAuditThatFollowedIt() {
        assertThat(history(ended("a", 1, 30).audited()).dated(dispute("a", 11)))
                .isEqualTo(work("a").steps(11, 20).during(100, 100).doubtful().build());
    }

    @Test
    void shouldDateTheDisputeOfAReplacedWorkerBeforeTheLatestWork() {
        DeviceHistory history =
                history(work("b").since(400), work("c").steps(1, 5).during(300, 500));

        assertThat(history.dated(dispute("a", 11)))
                .isEqualTo(work("a")
                        .steps(11, 20)
                        .undated()
                        .during(0, 400)
                        .doubtful()
                        .build());
        assertThat(DeviceHistory.EMPTY.dated(dispute("a", 11))).isEqualTo(dispute("a", 11));
    }

    @Test
    void shouldDoubtOnlyUncheckedWorkAndNameTheFirstFinder() {
        Finding later = new Finding("a", "a", "later", WRONG, true, 2000, 0, 0);
        List<Finding> findings = List.of(finding("z", "z", 0, 0), finding("a", "a", 0, 0), later);
        WorkBuilder audited = ended("a", 1, 2).audited();
        WorkBuilder marked = ended("a", 3, 4).foundBy("earlier");

        assertThat(history(audited, marked, ended("a", 5, 6).recordedTo(8), work("b"))
                        .withFindings(findings))
                .isEqualTo(history(
                        ended("a", 1, 2).revokedBy("finder"),
                        marked,
                        ended("a", 5, 6).recordedTo(8).foundBy("finder"),
                        work("b")));
    }

    @Test
    void shouldMarkInheritedWorkAndKeepTheMarkWithoutItsFinding() {
        DeviceHistory marked = fork(history(ended("a", 1, 10)), work("b")).withFindings(found("a", 0, 0));

        assertThat(marked).isEqualTo(fork(history(ended("a", 1, 10).foundBy("finder")), work("b")));
        assertThat(marked.withFindings(List.of())).isEqualTo(marked);
    }

    @Test
    void shouldClearOnlyTheDisputesOfAStartWhenAFindingExplainsThem() {
        WorkBuilder marked = ended("c", 1, 10).foundBy("earlier");
        WorkBuilder setAside = work("d").steps(1, 10).undated().doubtful();
        DeviceHistory disputed = fork(history(
                ended("a", 1, 10),
                ended("a", 1, 10).doubtful(),
                ended("b", 1, 10).doubtful(),
                marked,
                setAside));

        assertThat(disputed.withFindings(found("a", 0, 0)))
                .isEqualTo(fork(history(ended("a", 1, 10).foundBy("finder"), marked, setAside)));
        assertThat(disputed.withFindings(found("c", 0, 0))).isEqualTo(disputed);
        assertThat(disputed.withFindings(found("d", 0, 0))).isEqualTo(disputed);
    }

    @Test
    void shouldPassOnItsOwnStartAndItsWorkThroughTheStep() {
        WorkBuilder inherited = ended("p", 1, 40).audited();
        DeviceHistory parent = fork(
                history(inherited),
                work("a"),
                work("b").from(11),
                ended("c", 11, 20).doubtful());

        assertThat(parent.asStartOf("parent", 10, 500))
                .isEqualTo(fork(history(inherited, work("a").steps(1, 10).during(100, 500))));
    }

    @Test
    void shouldPassOnAllPartiesToADisputeThatConcernsTheStep() {
        DeviceHistory parent = history(
                ended("a", 8, 20).doubtful(),
                ended("b", 15, 20).doubtful(),
                work("c").from(15));

        assertThat(parent.asStartOf("parent", 10, 500))
                .isEqualTo(fork(
                        history(ended("a", 8, 10).doubtful(), ended("b", 15, 10).doubtful())));
    }

    @Test
    void shouldPassOnUncheckedWorkForStepsWithoutARecord() {
        assertThat(DeviceHistory.EMPTY.asStartOf("parent", 10, 500))
                .isEqualTo(fork(history(work("").steps(1, 10).undated())));
        assertThat(history(work("a")).asStartOf("parent", 0, 500).start())
                .isEqualTo(new DeviceHistory.Start("parent", 0, List.of()));
    }
}

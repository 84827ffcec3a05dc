package org.steelworks.data.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.data.plan.FeedRule.NodeStatus.ASKED;
import static org.steelworks.data.plan.FeedRule.NodeStatus.BROKE;
import static org.steelworks.data.plan.FeedRule.NodeStatus.HAS;
import static org.steelworks.data.plan.FeedRule.NodeStatus.LACKS;
import static org.steelworks.data.plan.FeedRule.NodeStatus.SILENT;
import static org.steelworks.data.plan.FeedRule.NodeStatus.UNASKED;

import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.steelworks.core.reason.Reason;
import org.steelworks.data.plan.FeedRule.Candidate;
import org.steelworks.data.plan.FeedRule.JoinOutlook;
import org.steelworks.data.plan.FeedRule.NodeStatus;
import org.steelworks.data.plan.FeedRule.Retry;

class FeedRuleTest {
    private static Candidate data(int number, NodeStatus standing) {
        boolean fault = standing == LACKS || standing == BROKE;
        return new Candidate("data-" + number, false, standing, fault ? "a.bin is missing" : "");
    }

    private static Candidate coordinator(NodeStatus standing) {
        return new Candidate(
                "control", true, standing, standing == LACKS || standing == BROKE ? "b.bin is missing" : "");
    }

    private static final Retry NO_RETRY = new Retry(false, false);

    private static FeedRule.Decision decide(int current, JoinOutlook others, Candidate... candidates) {
        return FeedRule.decide(List.of(candidates), current, Reason.NONE, false, others, NO_RETRY);
    }

    @Test
    void shouldKeepAWorkingFeed() {
        assertThat(decide(1, JoinOutlook.NONE, data(1, HAS), data(2, HAS), coordinator(HAS)))
                .isInstanceOf(FeedRule.Keep.class);
        assertThat(decide(2, JoinOutlook.NONE, data(1, HAS), data(2, HAS), coordinator(HAS)))
                .as("the own node too")
                .isInstanceOf(FeedRule.Keep.class);
    }

    @Test
    void shouldPreferDataNodes() {
        assertThat(decide(-1, JoinOutlook.NONE, coordinator(UNASKED), data(1, LACKS), data(2, HAS)))
                .satisfies(readsLike(new FeedRule.SwitchTo(2, Reason.plain("training data comes from data-2"))));
        assertThat(decide(-1, JoinOutlook.NONE, coordinator(HAS), data(1, HAS)))
                .satisfies(readsLike(new FeedRule.SwitchTo(1, Reason.plain("training data comes from data-1"))));
        assertThat(decide(-1, JoinOutlook.NONE, data(1, ASKED), coordinator(UNASKED)))
                .satisfies(
                        readsLike(new FeedRule.Wait(Reason.plain("the run waits until data-1 has read its shards"))));
    }

    @Test
    void shouldAskTheCoordinatorsNodeIfNoDataNodeHasTheShards() {
        assertThat(decide(-1, JoinOutlook.NONE, coordinator(UNASKED))).isInstanceOf(FeedRule.OpenOnCoordinator.class);
        assertThat(decide(-1, JoinOutlook.MAY_COME, data(1, LACKS), coordinator(UNASKED)))
                .satisfies(readsLike(new FeedRule.OpenOnCoordinator(
                        Reason.plain("no data node has the run's shards: data-1: a.bin is missing"))));
        assertThat(decide(-1, JoinOutlook.AWAITED, coordinator(UNASKED)))
                .satisfies(readsLike(new FeedRule.Wait(Reason.plain("the run waits for data nodes to join"))));
        assertThat(decide(-1, JoinOutlook.MAY_COME, data(1, LACKS), coordinator(HAS)))
                .satisfies(readsLike(new FeedRule.SwitchTo(1, Reason.plain("training data comes from control"))));
    }

    @Test
    void shouldFailOverToANodeWithTheShards() {
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, SILENT), data(2, HAS), coordinator(HAS)))
                .satisfies(
                        readsLike(
                                new FeedRule.SwitchTo(
                                        1,
                                        Reason.plain(
                                                "data-1 does not answer; training data comes from data-2 now, which has the same shards"))));
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, BROKE), data(2, ASKED), coordinator(HAS)))
                .as("rather than wait for one that still reads")
                .satisfies(readsLike(new FeedRule.SwitchTo(
                        2,
                        Reason.plain(
                                "data-1 no longer feeds the run: a.bin is missing; training data comes from control now, which has the"
                                        + " same shards"))));
        assertThat(FeedRule.decide(
                        List.of(data(2, HAS), coordinator(UNASKED)),
                        -1,
                        Reason.plain("data-1 left the cluster"),
                        false,
                        JoinOutlook.MAY_COME,
                        NO_RETRY))
                .satisfies(
                        readsLike(
                                new FeedRule.SwitchTo(
                                        0,
                                        Reason.plain(
                                                "data-1 left the cluster; training data comes from data-2 now, which has the same shards"))));
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, ASKED), data(2, HAS), coordinator(HAS)))
                .as("with an addition that the one has read and the other has not")
                .satisfies(readsLike(new FeedRule.SwitchTo(
                        1,
                        Reason.plain(
                                "data-1 has not opened the added shards yet; training data comes from data-2 now, which has the same"
                                        + " shards"))));
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, SILENT), coordinator(UNASKED)))
                .isInstanceOf(FeedRule.OpenOnCoordinator.class);
    }

    @Test
    void shouldWaitIfNodesMayJoinAndFailOtherwise() {
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, SILENT), coordinator(LACKS)))
                .isInstanceOfSatisfying(
                        FeedRule.Wait.class, wait -> assertThat(wait.reason().english())
                                .contains("data-1 does not answer", "control: b.bin is missing"));
        assertThat(decide(-1, JoinOutlook.MAY_COME, data(1, LACKS), coordinator(LACKS)))
                .satisfies(readsLike(new FeedRule.Wait(
                        Reason.plain("the run waits for a data node: no node has the run's shards: data-1: a.bin is"
                                + " missing; control: b.bin is missing"))));
        assertThat(decide(-1, JoinOutlook.NONE, data(1, LACKS), coordinator(LACKS)))
                .satisfies(readsLike(new FeedRule.Fail(Reason.plain(
                        "no node has the run's shards: data-1: a.bin is missing; control: b.bin is missing"))));
        assertThat(decide(-1, JoinOutlook.NONE, coordinator(LACKS)))
                .satisfies(readsLike(new FeedRule.Fail(Reason.plain("b.bin is missing"))));
        assertThat(decide(0, JoinOutlook.MAY_COME, data(1, BROKE), coordinator(LACKS)))
                .as("a shard that was changed stops the run")
                .isInstanceOf(FeedRule.Fail.class);
        assertThat(decide(0, JoinOutlook.MAY_COME, coordinator(BROKE)))
                .satisfies(readsLike(new FeedRule.Fail(Reason.plain("b.bin is missing"))));
    }

    @Test
    void shouldRetryPeriodicallyAndBeforeFailing() {
        List<Candidate> lacking = List.of(data(1, LACKS), coordinator(LACKS));
        String nobody = "no node has the run's shards: data-1: a.bin is missing; control: b.bin is missing";
        assertThat(FeedRule.decide(lacking, -1, Reason.NONE, false, JoinOutlook.MAY_COME, new Retry(true, false)))
                .satisfies(readsLike(
                        new FeedRule.RetryNodes(false, Reason.plain("the run waits for a data node: " + nobody))));
        assertThat(FeedRule.decide(lacking, -1, Reason.NONE, false, JoinOutlook.MAY_COME, new Retry(false, true)))
                .as("not before it is due")
                .isInstanceOf(FeedRule.Wait.class);
        assertThat(FeedRule.decide(lacking, -1, Reason.NONE, false, JoinOutlook.NONE, new Retry(false, true)))
                .satisfies(readsLike(new FeedRule.RetryNodes(true, Reason.plain(nobody))));
        assertThat(FeedRule.decide(lacking, -1, Reason.NONE, false, JoinOutlook.NONE, new Retry(true, false)))
                .as("once is enough")
                .isInstanceOf(FeedRule.Fail.class);
        assertThat(FeedRule.decide(
                        List.of(data(1, ASKED), coordinator(LACKS)),
                        -1,
                        Reason.NONE,
                        false,
                        JoinOutlook.NONE,
                        new Retry(true, true)))
                .as("not while one is asked")
                .isInstanceOf(FeedRule.Wait.class);
        assertThat(FeedRule.decide(
                        List.of(coordinator(BROKE)), 0, Reason.NONE, false, JoinOutlook.NONE, new Retry(true, true)))
                .as("what was there and failed")
                .isInstanceOf(FeedRule.Fail.class);
        assertThat(FeedRule.decide(
                        List.of(data(1, HAS), data(2, LACKS)),
                        0,
                        Reason.NONE,
                        false,
                        JoinOutlook.NONE,
                        new Retry(true, true)))
                .isInstanceOf(FeedRule.Keep.class);
    }

    @Test
    void shouldWaitForAllRepliesBeforeANewRun() {
        List<Candidate> candidates = List.of(data(1, HAS), data(2, ASKED), coordinator(UNASKED));
        assertThat(FeedRule.decide(candidates, -1, Reason.NONE, true, JoinOutlook.MAY_COME, NO_RETRY))
                .satisfies(
                        readsLike(new FeedRule.Wait(Reason.plain("the run waits until data-2 has read its shards"))));
        assertThat(FeedRule.decide(candidates, -1, Reason.NONE, false, JoinOutlook.MAY_COME, NO_RETRY))
                .isInstanceOf(FeedRule.SwitchTo.class);
    }

    /** Decisions are compared by their English text, so that the tests show what a user reads. */
    private static Consumer<FeedRule.Decision> readsLike(FeedRule.Decision expected) {
        return decision -> assertThat(decision).hasToString(expected.toString());
    }
}

package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;
import org.steelworks.ops.platform.machine.SampleGpu;

class BoardBroadcasterActorTest {
    @TempDir
    Path dir;

    private final ActorTestKit kit = ActorKits.create();

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private ClusterSnapshot snapshotOf(ActorRef<StatusBoard.Command> board) throws Exception {
        return StatusBoard.source(board, kit.system())
                .snapshot()
                .toCompletableFuture()
                .get(20, TimeUnit.SECONDS);
    }

    @Test
    void shouldBroadcastUpdatesAndReplayThemToANewBoard() throws Exception {
        ActorRef<StatusBoard.Command> firstBoard = kit.spawn(StatusBoard.create(Clock.systemUTC(), "node-1", dir));
        ActorRef<BoardBroadcaster.Command> broadcaster = kit.spawn(BoardBroadcaster.create());
        for (WorkerView.State state : List.of(WorkerView.State.STARTING, WorkerView.State.IDLE)) {
            broadcaster.tell(new BoardBroadcaster.Broadcast(new StatusBoard.WorkerChanged(
                    new WorkerView("node-2/w0", "node-2", 1, "cpu:0", null, state, 0, 0, 0, null, 5, 6, null))));
        }
        broadcaster.tell(new BoardBroadcaster.Broadcast(new StatusBoard.RunHappened(
                new RunEvent(7, "pretrain-0001", "checkpoint", 1L, null, 100L, Reason.plain("complete"), null))));
        broadcaster.tell(new BoardBroadcaster.Broadcast(new StatusBoard.NodeRead(new NodeFigures(
                "node-2",
                8,
                1,
                4,
                0.5,
                10,
                5,
                List.of(),
                List.of(),
                new Processors(false, 0, 0, 0),
                "1",
                "a",
                "0123456789ab",
                0))));

        ActorRef<StatusBoard.Command> lateBoard = kit.spawn(StatusBoard.create(Clock.systemUTC(), "node-1", dir));

        for (ActorRef<StatusBoard.Command> board : List.of(firstBoard, lateBoard)) {
            await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
                ClusterSnapshot snapshot = snapshotOf(board);
                assertThat(snapshot.workers()).extracting(WorkerView::state).containsExactly(WorkerView.State.IDLE);
                assertThat(snapshot.events()).extracting(RunEvent::type).containsExactly("checkpoint");
                assertThat(snapshot.nodes()).extracting(NodeFigures::node).containsExactly("node-2");
            });
        }
    }

    @Test
    void shouldSerializeUpdates() {
        kit.serializationTestKit()
                .verifySerialization(
                        new StatusBoard.NodeRead(new NodeFigures(
                                "n",
                                1,
                                1,
                                4,
                                null,
                                10,
                                5,
                                List.of(new NodeFigures.Disk("/d", false, 9, 3)),
                                List.of(new NodeFigures.Device("cuda:0", 0.5, 9, 3, SampleGpu.HEALTHY)),
                                new Processors(false, 0, 0, 0),
                                "1",
                                "a",
                                "0123456789ab",
                                0)),
                        true);
        kit.serializationTestKit()
                .verifySerialization(
                        new StatusBoard.ActorChanged(new ActorView(
                                "/a", "feeder", "n", ActorView.State.BUSY, 3, 1, 9, "why", 1_500, 7, 0.25, null, 0)),
                        true);
    }
}

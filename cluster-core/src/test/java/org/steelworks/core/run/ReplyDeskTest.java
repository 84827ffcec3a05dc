package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.protocol.ReplyChunk;
import org.steelworks.core.protocol.ReplyExchange;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.testkit.ActorKits;

/** Connects a member's {@link ReplyExchange} to the desk, through a link that the test disturbs. */
class ReplyDeskTest {
    private static final long SECOND = 1_000_000_000L;
    private static final ReplyKey KEY = new ReplyKey(7, new Digest128(1, 2));
    private static final WorkerProtocol.ReplySession SESSION =
            new WorkerProtocol.ReplySession(new RunId("run"), 1, KEY);

    /** Three chunks, the last one partial. Characters of three bytes lie across their borders. */
    private static final String LARGE = "\u623f".repeat(ReplyChunk.MAX_BYTES * 5 / 6);

    private final InMemoryRunStorage.Disk disk = new InMemoryRunStorage.Disk();
    private final List<String> plays = new ArrayList<>();
    private final List<WorkerProtocol.ReplyRequest> requests = new ArrayList<>();
    private long nowNs;
    private ReplyDesk desk = desk(false);

    private ReplyDesk desk(boolean isReadOnly) {
        RunEnvironment environment = new RunEnvironment() {
            @Override
            public long nowNs() {
                return nowNs;
            }

            @Override
            public long nowMs() {
                return 0;
            }

            @Override
            public void report(RunUpdate update) {}

            @Override
            public ActorRef<SlotProtocol.FromSlot> inbox() {
                return null;
            }

            @Override
            public void post(Runnable input) {
                input.run();
            }

            @Override
            public <T> void await(String operation, CompletionStage<T> work, Consumer<T> input) {
                input.accept(work.toCompletableFuture().join());
            }
        };
        return new ReplyDesk(new InMemoryRunStorage(disk), environment, isReadOnly);
    }

    private static Member member(int slot) {
        return new Member(new WorkerId("host", slot), 1);
    }

    /** @param copies how many copies of the n-th request arrive */
    private String play(String live, IntUnaryOperator copies) {
        Deque<WorkerProtocol.ReplyAnswer> answers = new ArrayDeque<>();
        ReplyRecord.Player<String> player = new ReplyRecord.Player<>() {
            @Override
            public Optional<String> repeat(String entry) {
                plays.add("repeat");
                return Optional.of(entry).filter(text -> !text.startsWith("unfit"));
            }

            @Override
            public ReplyRecord.Played<String> playLive() {
                plays.add("live");
                return new ReplyRecord.Played<>(live, live);
            }
        };
        ReplyExchange<String> exchange = new ReplyExchange<>(SESSION, member(0), player, request -> {
            requests.add(request);
            IntStream.range(0, copies.applyAsInt(requests.size()))
                    .forEach(copy -> desk.onRequest(request, answers::add));
        });
        for (int turn = 0; turn < 1000 && !exchange.isDone(); turn++) {
            exchange.onTick(nowNs);
            if (answers.isEmpty()) {
                nowNs += SECOND;
            } else {
                exchange.onAnswer(answers.remove());
            }
        }
        assertThat(exchange.isDone()).isTrue();
        return exchange.result();
    }

    private void store(String... entries) {
        disk.replies.put(
                KEY, new ArrayList<>(Stream.of(entries).map(ReplyEntry::of).toList()));
    }

    private List<String> stored() {
        return disk.replies.get(KEY).stream().map(ReplyEntry::text).toList();
    }

    @Test
    void shouldNeedTwoRequestsAndNoTimerForANewEntry() {
        assertThat(play("mine", n -> 1)).isEqualTo("mine");

        assertThat(requests).hasSize(2);
        assertThat(nowNs).isZero();
        assertThat(plays).containsExactly("live");
        assertThat(stored()).containsExactly("mine");
    }

    @Test
    void shouldSendAndFetchALargeEntryOverALinkThatLosesAndDuplicates() {
        play(LARGE, n -> n % 3);
        String repeated = play("another", n -> n % 3);

        assertThat(stored()).containsExactly(LARGE);
        assertThat(repeated).isEqualTo(LARGE);
        assertThat(plays).containsExactly("live", "repeat");
        assertThat(requests)
                .filteredOn(WorkerProtocol.AppendReply.class::isInstance)
                .extracting(request ->
                        ((WorkerProtocol.AppendReply) request).chunk().bytes().length)
                .containsOnly(ReplyChunk.MAX_BYTES, LARGE.length() * 3 - 2 * ReplyChunk.MAX_BYTES);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 6, 7})
    void shouldContinueATransferWithTheNextCoordinator(int restartAt) {
        store("unfit" + LARGE);

        play(LARGE, n -> {
            desk = n == restartAt ? desk(false) : desk;
            return 1;
        });

        assertThat(stored()).containsExactly("unfit" + LARGE, LARGE);
        assertThat(plays).containsExactly("repeat", "live");
    }

    @Test
    void shouldPreferAnEntryThatArrivedDuringItsOwnPlay() {
        store("unfit");

        String used = play("mine", n -> {
            if (n == 3) {
                store("unfit", "unfit too", "theirs", "later");
            }
            return 1;
        });

        assertThat(used).isEqualTo("theirs");
        assertThat(plays).containsExactly("repeat", "live", "repeat", "repeat");
    }

    @Test
    void shouldNotLetAReplayPlayLive() {
        store("unfit");
        desk = desk(true);

        assertThatThrownBy(() -> play("mine", n -> 1))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContaining("step 7 cannot be replayed");
        assertThat(plays).containsExactly("repeat");
    }

    @Test
    void shouldMakeALargeEntryWaitUntilAbandonedTransfersAreFreed() {
        List<WorkerProtocol.ReplyAnswer> answers = new ArrayList<>();
        ReplyChunk first = new ReplyChunk(new Digest128(3, 4), ReplyRecord.MAX_ENTRY_BYTES, 0, new byte[1]);
        for (int slot = 1; slot <= 5; slot++) {
            desk.onRequest(new WorkerProtocol.AppendReply(SESSION, member(slot), first), answers::add);
        }
        assertThat(answers).hasSize(4);
        play("unfit and small", n -> 1);
        assertThat(nowNs).isZero();

        play(LARGE, n -> {
            desk.onTick();
            return 1;
        });

        assertThat(nowNs).isGreaterThanOrEqualTo(ReplyDesk.ABANDONED_NS);
        assertThat(stored()).containsExactly("unfit and small", LARGE);
    }

    @Test
    void shouldSerializeEveryMessageWithAFullChunk() {
        ReplyChunk chunk = ReplyChunk.of(ReplyEntry.of(LARGE), ReplyChunk.MAX_BYTES);
        List<Object> messages = List.of(
                new WorkerProtocol.ListReplies(SESSION, member(0)),
                new WorkerProtocol.ReadReply(SESSION, member(0), chunk.entry(), 5),
                new WorkerProtocol.AppendReply(SESSION, member(0), chunk),
                new WorkerProtocol.RepliesListed(SESSION, List.of(chunk.entry()), true),
                new WorkerProtocol.ReplyRead(SESSION, chunk),
                new WorkerProtocol.ReplyChunkWanted(SESSION, chunk.entry(), 5),
                new WorkerProtocol.RepliesUnusable(SESSION, "damaged"),
                new WorkerProtocol.Awaiting(SESSION.run(), member(0), Reason.plain("full")));
        ActorTestKit pekko = ActorKits.create();
        try {
            for (Object message : messages) {
                assertThat(Mappers.JSON.<JsonNode>valueToTree(
                                pekko.serializationTestKit().verifySerialization(message, false)))
                        .isEqualTo(Mappers.JSON.valueToTree(message));
            }
        } finally {
            pekko.shutdownTestKit();
        }
    }

    @Test
    void shouldRefuseAChunkOfAnEntryBeyondTheLimit() {
        List<WorkerProtocol.ReplyAnswer> answers = new ArrayList<>();
        ReplyChunk chunk = new ReplyChunk(new Digest128(3, 4), ReplyRecord.MAX_ENTRY_BYTES + 1, 0, new byte[1]);

        desk.onRequest(new WorkerProtocol.AppendReply(SESSION, member(1), chunk), answers::add);

        assertThat(answers).singleElement().isInstanceOf(WorkerProtocol.RepliesUnusable.class);
    }
}

package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntUnaryOperator;
import org.steelworks.core.reward.ReplyEntry;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyStore;
import org.steelworks.core.reward.StoredReplies;

/** The folder {@code replies/} of a {@link SimJob}. As a {@link ReplyStore}, it shows only the durable entries. */
final class SimReplyStore implements ReplyStore {
    private record Line(ReplyKey key, ReplyEntry entry) {}

    private record Play(ReplyKey key, long policy) {}

    private final List<Line> unsynced = new ArrayList<>();
    private final Map<ReplyKey, List<ReplyEntry>> durable = new LinkedHashMap<>();

    /** Later entries cannot change the oldest that fits. */
    private final Map<Play, Long> replayed = new HashMap<>();

    private long version;

    /** Changes whenever entries become durable. */
    long version() {
        return version;
    }

    void write(ReplyKey key, ReplyEntry entry) {
        unsynced.add(new Line(key, entry));
    }

    void sync() {
        for (Line line : unsynced) {
            List<ReplyEntry> entries = durable.computeIfAbsent(line.key, key -> new ArrayList<>());
            if (entries.stream().noneMatch(entry -> entry.digest().equals(line.entry.digest()))) {
                entries.add(line.entry);
                version++;
            }
        }
        unsynced.clear();
    }

    void dropUnsynced() {
        unsynced.clear();
    }

    List<ReplyEntry> durable(ReplyKey key) {
        return List.copyOf(durable.getOrDefault(key, List.of()));
    }

    /** Returns a standby's copy, which has the entries of the steps in its ledger, and perhaps some later ones. */
    SimReplyStore staleCopy(long lastLedgerStep, IntUnaryOperator keptOfSoMany) {
        SimReplyStore copy = new SimReplyStore();
        durable.forEach((key, entries) -> copy.durable.put(
                key,
                new ArrayList<>(
                        key.step() <= lastLedgerStep
                                ? entries
                                : entries.subList(0, keptOfSoMany.applyAsInt(entries.size())))));
        return copy;
    }

    /**
     * Replays a leaf as {@code steel ledger verify} does, or returns 0 if no entry fits. The result must be that of a plain
     * loop over the entries, so that a wrong rule cannot agree with itself.
     */
    long replay(ReplyKey key, long policy) {
        Play play = new Play(key, policy);
        if (!replayed.containsKey(play) && !durable(key).isEmpty()) {
            SimEpisode episode = new SimEpisode(policy, () -> {
                throw new AssertionError("a replay contacts the outside world");
            });
            for (String entry : entries(key)) {
                Optional<Long> result = episode.repeat(entry);
                if (result.isPresent()) {
                    assertThat(StoredReplies.readOnly(this).play(key, episode, () -> {}))
                            .isEqualTo(result.get());
                    replayed.put(play, result.get());
                    break;
                }
            }
        }
        return replayed.getOrDefault(play, 0L);
    }

    @Override
    public List<String> entries(ReplyKey key) {
        return durable(key).stream().map(ReplyEntry::text).toList();
    }

    @Override
    public void append(ReplyKey key, String entry) {
        throw new AssertionError("a replay writes to the record");
    }
}

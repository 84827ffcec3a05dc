package org.steelworks.core.reward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.ReplyStore.DamagedRecord;

class StoredRepliesTest {
    private static final ReplyKey KEY = new ReplyKey(7, new Digest128(1, 2));

    private final List<String> stored = new ArrayList<>();
    private final List<String> plays = new ArrayList<>();
    private boolean isDamaged;
    private Runnable duringLivePlay = () -> {};

    private final ReplyStore store = new ReplyStore() {
        @Override
        public List<String> entries(ReplyKey key) throws DamagedRecord {
            if (isDamaged) {
                throw new DamagedRecord("line 3 is damaged");
            }
            return List.copyOf(stored);
        }

        @Override
        public void append(ReplyKey key, String entry) {
            stored.add(entry);
        }
    };

    private String play(ReplyRecord record, String live) {
        ReplyRecord.Player<String> player = new ReplyRecord.Player<>() {
            @Override
            public Optional<String> repeat(String entry) {
                plays.add(entry);
                return Optional.of(entry).filter(text -> !text.startsWith("unfit"));
            }

            @Override
            public ReplyRecord.Played<String> playLive() {
                plays.add("live");
                duringLivePlay.run();
                return new ReplyRecord.Played<>("own result", live);
            }
        };
        return record.play(KEY, player, () -> {});
    }

    @Test
    void shouldUseTheOldestEntryThatFits() {
        stored.addAll(List.of("unfit", "old", "new"));

        assertThat(play(StoredReplies.writing(store), "mine")).isEqualTo("old");
        assertThat(plays).containsExactly("unfit", "old");
    }

    @Test
    void shouldTestNoEntryTwiceAndNeverItsOwn() {
        stored.add("unfit");
        duringLivePlay = () -> stored.add("unfit too");

        assertThat(play(StoredReplies.writing(store), "mine")).isEqualTo("own result");
        assertThat(plays).containsExactly("unfit", "live", "unfit too");
        assertThat(stored).containsExactly("unfit", "unfit too", "mine");
    }

    @Test
    void shouldPreferAnEntryThatArrivedDuringItsOwnPlay() {
        duringLivePlay = () -> stored.add("theirs");

        assertThat(play(StoredReplies.writing(store), "mine")).isEqualTo("theirs");
    }

    @Test
    void shouldNotPlayLiveInAReplay() {
        assertThatThrownBy(() -> play(StoredReplies.readOnly(store), "mine"))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContainingAll("step 7", "has no entry");
        stored.add("unfit");
        assertThatThrownBy(() -> play(StoredReplies.readOnly(store), "mine")).hasMessageContaining("other tokens");
        assertThat(plays).containsExactly("unfit");
    }

    @Test
    void shouldNotPlayLiveIfTheRecordIsDamaged() {
        isDamaged = true;

        assertThatThrownBy(() -> play(StoredReplies.writing(store), "mine"))
                .isInstanceOf(RewardFailed.class)
                .hasMessage("line 3 is damaged");
        assertThat(plays).isEmpty();
    }

    @Test
    void shouldLimitTheBytesOfAnEntry() {
        String largest = "x".repeat(ReplyRecord.MAX_ENTRY_BYTES);

        assertThatThrownBy(() -> play(StoredReplies.writing(store), largest.substring(1) + "\u00e9"))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContainingAll("step 7", "67108865 bytes");
        assertThat(stored).isEmpty();
        assertThat(play(StoredReplies.writing(store), largest)).isEqualTo("own result");
    }

    @Test
    void shouldEscapeHalfASurrogatePair() {
        play(StoredReplies.writing(store), "\"\ud83d\ude00 \ud83d\"");

        assertThat(stored).containsExactly("\"\ud83d\ude00 \\ud83d\"");
    }
}

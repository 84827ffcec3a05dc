package org.steelworks.ops.run.replay;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.reward.ReplyKey;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.ReplyStore;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.StoredReplies;
import org.steelworks.ops.run.files.ReplyFiles;

/** The read-only record of a replay. It tells a step that the record lacks from one that differs. Device thread only. */
final class ReplayedReplies implements ReplyRecord {
    private final ReplyFiles files;
    private boolean hasMisfit;

    ReplayedReplies(Path run) {
        this.files = ReplyFiles.reader(run);
    }

    @Override
    public <T> T play(ReplyKey key, Player<T> player, Runnable onProgress) {
        hasMisfit = false;
        List<String> entries = entries(key);
        if (entries.isEmpty()) {
            throw new RewardFailed(lacks(key.step()));
        }
        Set<String> untested = new HashSet<>(entries);
        Player<T> watched = new Player<>() {
            @Override
            public Optional<T> repeat(String entry) {
                Optional<T> result = player.repeat(entry);
                untested.remove(entry);
                hasMisfit = result.isEmpty() && untested.isEmpty();
                return result;
            }

            @Override
            public Played<T> playLive() {
                throw new IllegalStateException("a replay never plays live");
            }
        };
        return StoredReplies.readOnly(files).play(key, watched, onProgress);
    }

    private List<String> entries(ReplyKey key) {
        try {
            return files.entries(key);
        } catch (ReplyStore.DamagedRecord e) {
            throw new RewardFailed(e.getMessage());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the difference if the last micro-batch had entries, and none of them fitted. */
    Optional<ReplayRule.Differs> misfit(long step) {
        return hasMisfit
                ? Optional.of(new ReplayRule.Differs(
                        step, "the model generates other tokens than those whose replies are in " + files.fileOf(step)))
                : Optional.empty();
    }

    /** Throws unless the record has entries of the steps after {@code base} up to {@code last}. */
    void requireSteps(long base, long last) throws IOException {
        for (long step = base + 1; step <= last; step++) {
            if (!files.hasStep(step)) {
                throw new IOException(lacks(step));
            }
        }
    }

    private String lacks(long step) {
        return "step " + step + " cannot be replayed: its recorded replies are missing from " + files.fileOf(step)
                + ", and a replay contacts no environment or reward program. Restore the file from a backup or a"
                + " mirror, or choose steps after a later checkpoint";
    }
}

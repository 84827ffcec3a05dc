package org.steelworks.core.reward;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.digest.Digest128;

/**
 * Chooses the entry of one micro-batch: the oldest that fits. If none fits, it plays live, has the entry appended, and
 * again takes the oldest that fits. It tests no entry twice, and never the one that it has just played. The caller does
 * the reading and writing.
 *
 * @param <T> the result of playing
 */
public final class ReplyChoice<T> {
    /** What the caller does next. */
    public sealed interface Next<T> {}

    /** Read this entry, and pass it to {@link #onRead}. */
    public record Read<T>(Digest128 entry) implements Next<T> {}

    /** Append this entry, and pass the key's entries to {@link #onListed} once it is durable. */
    public record Append<T>(ReplyEntry entry) implements Next<T> {}

    /** Train on this result. */
    public record Use<T>(T result) implements Next<T> {}

    private final ReplyKey key;
    private final ReplyRecord.Player<T> player;
    private final Set<Digest128> unfit = new HashSet<>();
    private List<Digest128> stored = List.of();
    private boolean isReadOnly;

    /** Null until the micro-batch was played live. */
    private ReplyEntry ownEntry;

    private T ownResult;

    public ReplyChoice(ReplyKey key, ReplyRecord.Player<T> player) {
        this.key = key;
        this.player = player;
    }

    /**
     * Continues with the key's durable entries, oldest first.
     *
     * @throws RewardFailed if none fits and the record is read-only, or if the new entry is too large
     */
    public Next<T> onListed(List<Digest128> entries, boolean readOnly) {
        stored = entries;
        isReadOnly = readOnly;
        return next();
    }

    /** Tests an entry, and then continues like {@link #onListed}. */
    public Next<T> onRead(ReplyEntry entry) {
        Optional<T> result = player.repeat(entry.text());
        if (result.isPresent()) {
            return new Use<>(result.get());
        }
        unfit.add(entry.digest());
        return next();
    }

    private Next<T> next() {
        for (Digest128 entry : stored) {
            if (ownEntry != null && entry.equals(ownEntry.digest())) {
                return new Use<>(ownResult);
            } else if (!unfit.contains(entry)) {
                return new Read<>(entry);
            }
        }
        if (isReadOnly) {
            throw new RewardFailed(whyNoneFits());
        }
        if (ownEntry == null) {
            playLive();
        }
        return new Append<>(ownEntry);
    }

    private void playLive() {
        ReplyRecord.Played<T> played = player.playLive();
        ReplyEntry entry = ReplyEntry.of(played.entry());
        if (entry.bytes().length > ReplyRecord.MAX_ENTRY_BYTES) {
            throw new RewardFailed(
                    "the replies to a micro-batch of step " + key.step() + " take " + entry.bytes().length
                            + " bytes, and an entry of the record holds at most " + ReplyRecord.MAX_ENTRY_BYTES
                            + ". Make the replies shorter, or lower train.micro_batch");
        }
        ownEntry = entry;
        ownResult = played.result();
    }

    private String whyNoneFits() {
        String cause = stored.isEmpty()
                ? "the run's folder replies/ has no entry for one of its micro-batches. Restore that folder from a backup"
                : "the model generates other tokens than those in the run's folder replies/. Use the kind of device that"
                        + " trained the run, and check that the folder is complete";
        return "step " + key.step()
                + " cannot be replayed, because a replay contacts no environment or reward program, and " + cause;
    }
}

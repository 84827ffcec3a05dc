package org.steelworks.core.reward;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.digest.Digest128;

/** A {@link ReplyRecord} whose store is in the same process. */
public final class StoredReplies implements ReplyRecord {
    private final ReplyStore store;
    private final boolean isReadOnly;

    private StoredReplies(ReplyStore store, boolean isReadOnly) {
        this.store = store;
        this.isReadOnly = isReadOnly;
    }

    /** Returns a record that never plays live. It throws {@link RewardFailed} if no entry fits. */
    public static ReplyRecord readOnly(ReplyStore store) {
        return new StoredReplies(store, true);
    }

    /** Returns a record that plays live and appends if no entry fits. */
    public static ReplyRecord writing(ReplyStore store) {
        return new StoredReplies(store, false);
    }

    @Override
    public <T> T play(ReplyKey key, Player<T> player, Runnable onProgress) {
        try {
            return choose(key, new ReplyChoice<>(key, player), onProgress);
        } catch (ReplyStore.DamagedRecord e) {
            throw new RewardFailed(e.getMessage());
        } catch (IOException e) {
            throw new RewardFailed("the recorded replies of step " + key.step() + " cannot be accessed: " + e
                    + ". Check the run's folder replies/ and its disk");
        }
    }

    private <T> T choose(ReplyKey key, ReplyChoice<T> choice, Runnable onProgress) throws IOException {
        Map<Digest128, ReplyEntry> entries = read(key);
        ReplyChoice.Next<T> next = choice.onListed(List.copyOf(entries.keySet()), isReadOnly);
        while (true) {
            if (next instanceof ReplyChoice.Use<T> use) {
                return use.result();
            }
            onProgress.run();
            if (next instanceof ReplyChoice.Read<T> read) {
                next = choice.onRead(entries.get(read.entry()));
            } else {
                store.append(key, ((ReplyChoice.Append<T>) next).entry().text());
                entries = read(key);
                next = choice.onListed(List.copyOf(entries.keySet()), isReadOnly);
            }
        }
    }

    private Map<Digest128, ReplyEntry> read(ReplyKey key) throws IOException {
        Map<Digest128, ReplyEntry> entries = new LinkedHashMap<>();
        store.entries(key).stream().map(ReplyEntry::of).forEach(entry -> entries.put(entry.digest(), entry));
        return entries;
    }
}

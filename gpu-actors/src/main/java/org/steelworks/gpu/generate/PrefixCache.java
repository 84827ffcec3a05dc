package org.steelworks.gpu.generate;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;

/** What was read lately, within a number of bytes, the latest first. Device thread only. */
final class PrefixCache implements AutoCloseable {
    private record Kept(SequenceState reading, long bytes) {}

    private final long room;
    private final Deque<Kept> kept = new ArrayDeque<>();
    private long used;

    PrefixCache(long room) {
        this.room = room;
    }

    /** Keeps a text that is finished, or frees it. */
    void keep(SequenceState reading, long bytes) {
        if (reading.read() == 0 || bytes > room) {
            reading.close();
            return;
        }
        kept.addFirst(new Kept(reading, bytes));
        used += bytes;
        while (used > room) {
            Kept oldest = kept.removeLast();
            used -= oldest.bytes;
            oldest.reading.close();
        }
    }

    /** The text that shares most with {@code reading} beyond what that has, or null: one of those kept or being written. */
    SequenceState longest(SequenceState reading, Collection<SequenceState> active) {
        SequenceState best = null;
        int most = reading.read();
        for (SequenceState other : active) {
            if (other != reading && other.shared(reading) > most) {
                best = other;
                most = other.shared(reading);
            }
        }
        for (Iterator<Kept> all = kept.iterator(); all.hasNext(); ) {
            SequenceState other = all.next().reading;
            if (other.shared(reading) > most) {
                best = other;
                most = other.shared(reading);
            }
        }
        return best;
    }

    @Override
    public void close() {
        kept.forEach(one -> one.reading.close());
        kept.clear();
        used = 0;
    }
}

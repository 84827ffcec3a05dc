package org.steelworks.ops.transfer.standby;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import org.steelworks.ops.run.files.Replication;

/** Tracks which version of each run every standby control node has acknowledged. Thread-safe. */
public final class StandbyTracker {
    /** A standby without an acknowledgement for this long is out of sync, and writers no longer wait for it. */
    static final long ACK_TIMEOUT_NS = 5_000_000_000L;

    private record Key(String run, String node, boolean subfolders) {}

    private record Ack(long change, long atNs) {}

    private final Path dir;
    private final LongSupplier nanoTime;
    private final Map<String, Long> versions = new HashMap<>();
    private final Set<String> catchingUp = new HashSet<>();
    private final Map<Key, Ack> acks = new HashMap<>();

    /** @param dir the jobs folder; runs elsewhere are not replicated */
    public StandbyTracker(Path dir, LongSupplier nanoTime) {
        this.dir = dir;
        this.nanoTime = nanoTime;
    }

    /** Returns the replication state for the writer of a run's files. */
    public Replication of(Path run) {
        if (!run.startsWith(dir)) {
            return Replication.NONE;
        }
        String name = dir.relativize(run).toString();
        return new Replication() {
            @Override
            public long markChanged() {
                return change(name);
            }

            @Override
            public boolean isReplicated(long version, boolean includeSubfolders) {
                return isCopied(name, version, false) && (!includeSubfolders || isCopied(name, version, true));
            }
        };
    }

    private synchronized long change(String run) {
        return versions.merge(run, 1L, Long::sum);
    }

    private synchronized boolean isCopied(String run, long version, boolean subfolders) {
        long now = nanoTime.getAsLong();
        acks.values().removeIf(ack -> now - ack.atNs() > ACK_TIMEOUT_NS);
        return acks.entrySet().stream()
                .filter(ack -> ack.getKey().run().equals(run) && ack.getKey().subfolders() == subfolders)
                .allMatch(ack -> ack.getValue().change() >= version);
    }

    /**
     * Marks whether a run is being fetched from another node. Until that ends, other nodes must not copy it from here.
     */
    synchronized void setCatchingUp(String run, boolean active) {
        if (active) {
            catchingUp.add(run);
        } else {
            catchingUp.remove(run);
        }
    }

    synchronized boolean isCatchingUp(String run) {
        return catchingUp.contains(run);
    }

    /** The version number of a run's last change; 0 before the first. */
    synchronized long latestVersion(String run) {
        return versions.getOrDefault(run, 0L);
    }

    synchronized void onAck(StandbyProtocol.Copied ack) {
        Key key = new Key(ack.run(), ack.node(), ack.within());
        if (ack.change() < 0) {
            acks.remove(key);
        } else {
            acks.put(key, new Ack(ack.change(), nanoTime.getAsLong()));
        }
    }
}

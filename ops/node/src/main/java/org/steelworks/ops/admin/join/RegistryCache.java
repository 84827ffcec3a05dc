package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import org.slf4j.LoggerFactory;
import org.steelworks.ops.admin.join.RegistryClient.Refusal;

/** A control node's copy of the {@link Registry}. A change is stored before it is visible. Thread-safe. */
final class RegistryCache {
    /** The maximum age of a cached shared registry. An older copy may lack a revocation, so it is not served. */
    private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(10);
    /** The limit for optimistic update attempts. An attempt fails only if another control node's update succeeded. */
    private static final int MAX_ATTEMPTS = 100;

    private final RegistryDatabase database;
    private final Set<String> restoredRevocations = new TreeSet<>();
    private long rememberedVersion;
    private volatile Registry registry;
    private volatile long lastReadNs;

    @FunctionalInterface
    interface Change {
        /** Returns the next version of the registry, or the argument if nothing changes. */
        Registry apply(Registry registry) throws Refusal;
    }

    RegistryCache(RegistryDatabase database) {
        this.database = database;
    }

    /** Returns the registry with the changes of other control nodes. Reads the database only if it is shared. */
    Registry latest() throws IOException {
        return registry == null || database.shared() ? change(same -> same) : registry;
    }

    /** Returns a recent copy without blocking. */
    Registry recent() throws IOException {
        Registry snapshot = registry;
        if (snapshot == null || (database.shared() && System.nanoTime() - lastReadNs > MAX_AGE_NS)) {
            throw new IOException("its database does not answer");
        }
        return snapshot;
    }

    synchronized Registry change(Change change) throws IOException {
        Registry known = registry == null ? database.remembered() : registry;
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Registry stored = database.read(registry == null ? Registry.EMPTY : known);
            Registry current = stored.restoredFrom(known);
            if (current.version() != stored.version()) {
                if (!database.replace(stored.version(), current)) {
                    continue;
                }
                restoredRevocations.addAll(current.revokedSince(stored));
            }
            known = adopt(current);
            Registry next = change.apply(current);
            if (next.version() == current.version() || database.replace(current.version(), next)) {
                return adopt(next);
            }
        }
        throw new IOException("other control nodes keep changing the registry (try again)");
    }

    private Registry adopt(Registry next) {
        registry = next;
        lastReadNs = System.nanoTime();
        if (rememberedVersion != next.version()) {
            try {
                database.remember(next);
                rememberedVersion = next.version();
            } catch (IOException e) {
                LoggerFactory.getLogger(RegistryCache.class).debug("the next change stores the registry's copy", e);
            }
        }
        return next;
    }

    /** Returns the revocations that the database had lost, once. */
    synchronized List<String> takeRestoredRevocations() {
        List<String> names = List.copyOf(restoredRevocations);
        restoredRevocations.clear();
        return names;
    }
}

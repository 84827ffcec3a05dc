package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.admin.join.RegistryClient.Refusal;

/** A control node's copy of the {@link Registry}. A change is stored before it is visible. Thread-safe. */
final class RegistryCache {
    /** The maximum age of a cached shared registry. An older copy may lack a revocation, so it is not served. */
    private static final long MAX_AGE_NS = TimeUnit.SECONDS.toNanos(10);
    /** The limit for optimistic update attempts. An attempt fails only if another control node's update succeeded. */
    private static final int MAX_ATTEMPTS = 100;

    private final RegistryDatabase database;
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
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            registry = database.read(registry == null ? Registry.EMPTY : registry);
            lastReadNs = System.nanoTime();
            Registry next = change.apply(registry);
            if (next.version() == registry.version() || database.replace(next)) {
                registry = next;
                return next;
            }
        }
        throw new IOException("other control nodes keep changing the registry (try again)");
    }
}

package org.steelworks.core.hub;

import java.nio.file.Path;
import java.util.List;

/** Resolves hub names for the recipe reader. Thread-safe. */
public interface HubModels {
    /** Resolves no names. */
    HubModels NONE = new HubModels() {
        @Override
        public HubName pin(HubReference use) throws HubException {
            throw new HubException(HubException.Kind.NOT_FOUND, "no hub is set up", "name a local folder");
        }

        @Override
        public Path folder(HubName pinned) {
            throw new IllegalStateException("no hub is set up for " + pinned);
        }
    };

    /**
     * Resolves a name to a commit. Downloads the configuration and chat template into {@link #folder} if the recipe key
     * needs them. Downloads no weights or vocabulary.
     */
    HubName pin(HubReference use) throws HubException;

    /** Returns the cache folder of a pinned name, whether or not it has been downloaded. Does no I/O. */
    Path folder(HubName pinned);

    /**
     * Returns a resolver that reuses the commits of an earlier run. An unpinned name resolves to the commit recorded
     * for the same recipe key and repository.
     */
    default HubModels withRecordedCommits(List<HubReference> recorded) {
        HubModels hub = this;
        return new HubModels() {
            @Override
            public HubName pin(HubReference use) throws HubException {
                return hub.pin(use.withRecordedCommit(recorded));
            }

            @Override
            public Path folder(HubName pinned) {
                return hub.folder(pinned);
            }
        };
    }
}

package org.steelworks.core.hub;

import java.nio.file.Path;
import java.util.List;

/** What the reader of recipes asks about hub names. Thread-safe. */
public interface HubModels {
    /** Knows no model. */
    HubModels NONE = new HubModels() {
        @Override
        public HubName pin(HubUse use) throws HubException {
            throw new HubException(HubException.Kind.NOT_FOUND, "no hub is set up", "name a local folder");
        }

        @Override
        public Path folder(HubName pinned) {
            throw new IllegalStateException("no hub is set up for " + pinned);
        }
    };

    /**
     * Finds the commit that a name stands for. Afterwards its {@link #folder} has the configuration and the chat
     * template, as far as the use needs them. Downloads no weights and no vocabulary.
     */
    HubName pin(HubUse use) throws HubException;

    /** Where the files of a pinned name are, or will be once they are downloaded. Reads nothing. */
    Path folder(HubName pinned);

    /** These models, except that a name without a commit takes the one that a run recorded for its key and repository. */
    default HubModels keeping(List<HubUse> recorded) {
        HubModels hub = this;
        return new HubModels() {
            @Override
            public HubName pin(HubUse use) throws HubException {
                return hub.pin(use.asRecorded(recorded));
            }

            @Override
            public Path folder(HubName pinned) {
                return hub.folder(pinned);
            }
        };
    }
}

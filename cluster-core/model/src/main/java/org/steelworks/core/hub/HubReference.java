package org.steelworks.core.hub;

import java.util.List;

/**
 * A recipe key whose value is a hub name.
 *
 * @param key the dotted key, such as {@code model.init}
 * @param part the files that the run needs from the repository
 */
public record HubReference(String key, HubName name, HubPart part) {
    /**
     * Returns the recorded reference with the same recipe key and repository. Returns this reference if it is already
     * pinned to a commit or none matches.
     */
    HubReference withRecordedCommit(List<HubReference> recorded) {
        return recorded.stream()
                .filter(candidate -> !name.pinned()
                        && candidate.key.equals(key)
                        && candidate.name.repository().equals(name.repository()))
                .findFirst()
                .orElse(this);
    }
}

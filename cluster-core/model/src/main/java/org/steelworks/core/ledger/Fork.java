package org.steelworks.core.ledger;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The point at which a run branched from its parent, as recorded in its ledger.
 *
 * @param parent the parent's folder at that time
 * @param step the last step that both runs share
 * @param changes the recipe keys that differ after that step, and unchanged keys that they depend on
 */
public record Fork(String parent, long step, List<Change> changes) {

    /** A recipe key with its value up to the fork's step and after it, both as YAML. */
    public record Change(String key, String from, String to) {

        @Override
        public String toString() {
            return key + " was " + from + ", now " + to;
        }
    }

    public Fork {
        changes = List.copyOf(changes);
    }

    /** Returns a user-facing description of the parent, the step and the changes. */
    public String describe() {
        return "forked from " + parent + " after step " + step
                + (changes.isEmpty()
                        ? " without changes"
                        : changes.stream()
                                .filter(change -> !change.from().equals(change.to()))
                                .map(Change::toString)
                                .collect(Collectors.joining("; ", ": ", "")));
    }
}

package org.steelworks.data.clean.duplicates;

import java.util.Locale;

/**
 * A piece of the duplicate search. It reads the results of earlier stages, and writes a folder of its own.
 *
 * @param number within its stage, from 0
 */
public record SearchTask(SearchStage stage, int number) {
    /** The name of its folder. */
    public String name() {
        return stage.group() + "-" + stage.deduplicator() + "-"
                + stage.step().name().toLowerCase(Locale.ROOT) + "-" + number;
    }
}

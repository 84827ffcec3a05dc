package org.steelworks.data.clean.duplicates;

import java.util.Locale;

/**
 * One task of the duplicate search. It reads the results of earlier stages and writes its own result folder.
 *
 * @param number the 0-based index within the stage
 */
public record SearchTask(SearchStage stage, int number) {
    /** Returns the name of the task's result folder. */
    public String name() {
        return stage.group() + "-" + stage.deduplicator() + "-"
                + stage.step().name().toLowerCase(Locale.ROOT) + "-" + number;
    }
}

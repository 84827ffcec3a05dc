package org.steelworks.ops.run.replay;

import org.steelworks.core.generation.Chapter;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Recorded steps that workers compute again, all with the same settings.
 *
 * @param chapter that they belong to
 * @param train as it was then, but it ends with the stage
 * @param objective as it was then; null for plain text
 */
public record ReplayStage(Chapter chapter, TrainSpec train, ObjectiveSpec objective) {
    public long lastStep() {
        return train.steps();
    }
}

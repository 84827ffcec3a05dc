package org.steelworks.ops.run.replay;

import org.steelworks.core.generation.Chapter;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Recorded steps that workers replay, all with the same settings.
 *
 * @param chapter the chapter of these steps
 * @param train their training settings, with the step count set to the stage's last step
 * @param objective their objective, or null for pretraining
 */
public record ReplayStage(Chapter chapter, TrainSpec train, ObjectiveSpec objective) {
    public long lastStep() {
        return train.steps();
    }
}

package org.steelworks.ops.run.export;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.steelworks.checkpoint.edit.LayerSelection;

/**
 * What an export changes. It averages first, then removes layers, and then adds tokens.
 *
 * @param averageWith further models for the mean
 * @param tokens a file with one new token on each line
 * @param specialTokens such a file of special tokens
 */
public record ModelEdits(
        Optional<LastCheckpoints> averageLast,
        List<Path> averageWith,
        Optional<LayerSelection> layers,
        Optional<Path> tokens,
        Optional<Path> specialTokens) {
    public static final ModelEdits NONE =
            new ModelEdits(Optional.empty(), List.of(), Optional.empty(), Optional.empty(), Optional.empty());

    /**
     * The exported step and the checkpoints before it.
     *
     * @param count their number, including that step
     * @param typed the model as the user named it. A replayed {@code RUN@STEP} lies outside the folder of its run
     */
    public record LastCheckpoints(int count, Path typed) {}

    public ModelEdits {
        averageWith = List.copyOf(averageWith);
    }

    boolean averages() {
        return averageLast.isPresent() || !averageWith.isEmpty();
    }

    boolean addsTokens() {
        return tokens.isPresent() || specialTokens.isPresent();
    }
}

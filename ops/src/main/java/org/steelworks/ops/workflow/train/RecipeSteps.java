package org.steelworks.ops.workflow.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.io.Disk;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.run.folder.RunFolder;

/** Changes the step count in a generated recipe file and in the recipe that its run recorded. */
public record RecipeSteps(Path recipe, Path run) {
    private static final Pattern STEPS = Pattern.compile("(?m)(?<=^  steps: )\\d+");
    private static final Pattern DECAY_STEPS = Pattern.compile("(?<=[ {]decay_steps: )\\d+");

    /** Whether the recipe has a {@code wsd} schedule that ends with the run, in a layout that this class can edit. */
    public boolean canChange(TrainSpec train) throws IOException {
        String text = Files.readString(recipe);
        long decaySteps = train.schedule().decaySteps();
        return train.schedule().name() == TrainSpec.Schedule.Shape.WSD
                && (decaySteps == 0 || decaySteps == train.steps())
                && STEPS.matcher(text).find()
                && DECAY_STEPS.matcher(text).find();
    }

    /** The run must not be training. */
    public void change(long steps, long decaySteps) throws IOException {
        Disk.replace(pendingChange(), steps + " " + decaySteps);
        completeChange();
    }

    /** Completes an interrupted change, because a run cannot resume while its two recipes differ. */
    public void completeChange() throws IOException {
        if (!Files.exists(pendingChange())) {
            return;
        }
        String[] counts = Files.readString(pendingChange()).split(" ", 2);
        rewrite(recipe, counts[0], counts[1]);
        if (Files.exists(run.resolve(RunFolder.RECIPE))) {
            rewrite(run.resolve(RunFolder.RECIPE), counts[0], counts[1]);
        }
        Files.delete(pendingChange());
    }

    private static void rewrite(Path file, String steps, String decaySteps) throws IOException {
        Matcher decay =
                DECAY_STEPS.matcher(STEPS.matcher(Files.readString(file)).replaceFirst(steps));
        // 0 means the last step, and stays right if the user edits the step count.
        Disk.replace(
                file,
                decay.replaceFirst(old -> old.group().equals("0") && decaySteps.equals(steps) ? "0" : decaySteps));
    }

    private Path pendingChange() {
        return recipe.resolveSibling(".steps.pending");
    }
}

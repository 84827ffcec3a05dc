package org.steelworks.core.job;

import java.io.IOException;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;

/**
 * Makes the behaviour that runs a job: what each kind of run does is known to the composition root alone. The job
 * scheduler spawns it as its child, on the dispatcher for what blocks. When it ends or fails without a final {@link RunUpdate} it is launched again with
 * {@code resume}, a bounded number of times.
 */
@FunctionalInterface
public interface RunLauncher {
    Behavior<RunCommand> launch(RunRequest request);

    /**
     * Checks that a job's recipe still leads only to the inputs that it was accepted with. It is called before the recipe is read,
     * on a thread that may block.
     *
     * @throws IOException if it leads to anything else
     */
    default void requireInputs(String recipe, Path dir, JobOwner owner, JobInputs inputs) throws IOException {}

    /** Reads a recipe, on a thread that may block. A node does this in a child process instead of with the scheduler's reader. */
    default Recipe read(RecipeSource source, RecipeReader recipes) throws IOException {
        return source.readWith(recipes);
    }

    /** Makes the behaviour that downloads a job's hub models and then runs it. */
    default Behavior<RunCommand> downloadAndLaunch(DownloadRequest request) {
        return request.run().get();
    }

    /** Makes the behaviour that changes the data of a job which has no run at present: it answers once and ends. */
    default Behavior<Void> changeData(DataRequest request) {
        return Behaviors.setup(context -> {
            request.asked()
                    .replyTo()
                    .tell(new JobAnswer.Refused(
                            JobAnswer.Cause.INVALID_ARGUMENT,
                            "job " + request.job() + " does not train",
                            "Change the data of a training job"));
            return Behaviors.stopped();
        });
    }
}

package org.steelworks.core.job;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.home.FolderSite;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;

/**
 * Creates the behaviour that runs a job, so that only the composition root depends on the job kinds. The scheduler
 * spawns it as a child on the blocking dispatcher. If it terminates without a final {@link RunUpdate}, it is relaunched
 * with {@code resume}, a limited number of times.
 */
@FunctionalInterface
public interface RunLauncher {
    Behavior<RunCommand> launch(RunRequest request);

    /**
     * Checks that a job's recipe still resolves only to the inputs that it was accepted with. Called before the recipe
     * is read, on a thread that may block.
     *
     * @throws IOException if it resolves to anything else
     */
    default void requireInputs(String recipe, Path dir, JobOwner owner, JobInputs inputs) throws IOException {}

    /** Reads a recipe, on a thread that may block. A node does this in a child process instead of with the scheduler's reader. */
    default Recipe read(RecipeSource source, RecipeReader recipes) throws IOException {
        return source.readWith(recipes);
    }

    /** Fetches a job's folder if another control node has a newer copy. Called on a thread that may block. */
    default void fetchFolder(Path dir) {}

    /** Empty on the node of a single command, which is given its job's folder at each start. */
    default Optional<FolderSite> folders() {
        return Optional.empty();
    }

    /** Whether other machines can join the cluster. If not, no job waits for a kind of device that it lacks. */
    default boolean isJoinable() {
        return true;
    }

    /** The threads on which recipes are read. */
    default Executor recipeThreads() {
        return RecipeReadResult.EXECUTOR;
    }

    /** Returns the local paths that were added to the data of the run in a folder. Blocks on disk I/O. */
    default List<Path> addedData(Path dir) throws IOException {
        return List.of();
    }

    /**
     * Applies findings to the folder of a training run that is not active. Blocks on disk I/O.
     *
     * @return empty if the folder has no record of its devices
     */
    default Optional<Review> review(Path dir, List<Finding> findings) throws IOException {
        return Optional.empty();
    }

    /** Like {@link #review}, for a folder that this cluster must not change. */
    default Optional<Trust> assess(Path dir, List<Finding> findings) throws IOException {
        return Optional.empty();
    }

    /**
     * The state of a run's newest step.
     *
     * @param stored false if the folder could not be written, so that the review must be repeated
     */
    record Review(Trust trust, boolean stored) {}

    /** Notes in the folder of a paused training run that it will not resume by itself. */
    default void stoppedWhilePaused(JobId job, Path dir, long fence, Reason cause) {}

    /** Makes the behaviour that downloads a job's hub models and then runs it. */
    default Behavior<RunCommand> downloadAndLaunch(DownloadRequest request) {
        return request.runFactory().get();
    }

    /** Creates the behaviour that changes the data of a job without an active run. It replies once and stops. */
    default Behavior<Void> changeData(DataRequest request) {
        return Behaviors.setup(context -> {
            request.change()
                    .replyTo()
                    .tell(new JobAnswer.Refused(
                            JobAnswer.Cause.INVALID_ARGUMENT,
                            "job " + request.job() + " does not train",
                            "Change the data of a training job"));
            return Behaviors.stopped();
        });
    }

    /** Wraps the behaviour of a job's whole run, from its download to its end. */
    default Behavior<RunCommand> monitored(JobId job, Behavior<RunCommand> run) {
        return run;
    }
}

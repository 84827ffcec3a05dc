package org.steelworks.core.job.request;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.recipe.Recipe;

/**
 * Decides whether a job may continue with a revised recipe. Workers and folders may change, but hyperparameters may
 * not.
 */
@NullUnmarked
public final class ReviseRule {
    private ReviseRule() {}

    /**
     * Decides on a revision.
     *
     * @param recipe the revised recipe
     * @param differences one message for each fixed key that differs from the job's
     */
    public static ChangeRule.Outcome decide(
            JobTable table, Job job, JobScheduler.Revise revise, Recipe recipe, List<String> differences, long nowMs) {
        if (!differences.isEmpty()) {
            return ChangeRule.refuse(
                    Cause.OTHER_SCIENCE,
                    "job " + job.id() + " in " + job.dir() + " has another recipe: " + String.join("; ", differences),
                    "Give the values of the run (its recipe.resolved.yaml has them all), or start another run in"
                            + " another folder. Workers, checkpoints and folders may differ");
        }
        String folder = Path.of(revise.dir()).normalize().toString();
        if (recipe.resolvedYaml().equals(job.recipe()) && folder.equals(job.dir())) {
            return new ChangeRule.Unchanged(job, null);
        }
        if (job.state() == JobState.QUEUED || job.state().active()) {
            return ChangeRule.refuse(
                    Cause.WRONG_STATE,
                    "job " + job.id() + " is " + job.state() + " under its present recipe",
                    "Stop it first; `steel scale` changes the workers of a running job");
        }
        Job other = table.findUnfinishedByFolder(folder);
        if (other != null) {
            return ChangeRule.refuse(
                    Cause.FOLDER_IN_USE,
                    "job " + other.id() + " (" + other.state() + ") is using " + folder,
                    "Choose another folder, or stop that job");
        }
        JobEvent event = new JobEvent.Revised(
                table.fence(),
                nowMs,
                job.id().value(),
                recipe.resolvedYaml(),
                folder,
                recipe.spec().cluster().minWorkers(),
                recipe.spec().cluster().maxWorkers(),
                Arithmetic.NEWEST);
        return new ChangeRule.Change(job, event, null);
    }
}

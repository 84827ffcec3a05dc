package org.steelworks.core.job;

import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.Recipe;

/**
 * What a run needs to start.
 *
 * @param job whose run it is
 * @param recipe the run and its resolved text
 * @param dir folder of its files; may not exist yet
 * @param resume whether the job ran before: go on from what is in {@code dir}
 * @param workers how many workers it was granted, 0 for kinds that need no device
 * @param fence fencing number of the scheduler; the run puts it into all it writes and refuses older ones
 * @param replyTo where its updates go
 * @param jobs the scheduler that starts it
 * @param newChapter whether it may go on with workers whose fingerprint differs from those before: said at each launch after
 *     such a resume until a step has been recorded
 * @param confined see {@link JobOwner#confined}
 * @param inputs all that the job may use; null: no limit
 */
public record RunRequest(
        JobId job,
        Recipe recipe,
        Path dir,
        boolean resume,
        int workers,
        long fence,
        ActorRef<RunUpdate> replyTo,
        ActorRef<JobScheduler.Command> jobs,
        boolean newChapter,
        boolean confined,
        JobInputs inputs) {
    /** The run of a job that may use any file. */
    public RunRequest(
            JobId job,
            Recipe recipe,
            Path dir,
            boolean resume,
            int workers,
            long fence,
            ActorRef<RunUpdate> replyTo,
            ActorRef<JobScheduler.Command> jobs,
            boolean newChapter,
            boolean confined) {
        this(job, recipe, dir, resume, workers, fence, replyTo, jobs, newChapter, confined, null);
    }

    public RunRequest withReplyTo(ActorRef<RunUpdate> other) {
        return new RunRequest(job, recipe, dir, resume, workers, fence, other, jobs, newChapter, confined, inputs);
    }
}

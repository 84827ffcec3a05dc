package org.steelworks.core.job;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.nio.file.Path;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.halving.Contender;
import org.steelworks.core.id.JobId;
import org.steelworks.core.recipe.Recipe;

/**
 * The parameters for starting a run.
 *
 * @param recipe the run's specification and resolved text
 * @param dir the run folder, which may not exist yet
 * @param resume whether the job ran before and should resume from {@code dir}
 * @param workers the number of workers granted, or 0 for kinds that need no device
 * @param fence the scheduler's fencing number. The run includes it in all writes and rejects lower ones
 * @param replyTo receives the run's updates
 * @param scheduler the scheduler that starts the run
 * @param newChapter whether the run may continue on workers with a different fingerprint. After such a resume, it is
 *     set on every launch until a step is recorded
 * @param confined see {@link JobOwner#confined}
 * @param inputs the inputs that the job may use, or null for no restriction
 * @param owner the token that submitted the job, or null for a local command
 * @param repair whether the job had succeeded, and was resumed to compute its doubtful steps again
 * @param arithmetic see {@link JobEvent.Submitted}. A run that has begun keeps its own version
 * @param lastGeneration the newest generation that the job journal knows, or 0
 * @param contender null unless the job is in a sweep with halving
 */
@RecordBuilder
public record RunRequest(
        JobId job,
        Recipe recipe,
        Path dir,
        boolean resume,
        int workers,
        long fence,
        ActorRef<RunUpdate> replyTo,
        ActorRef<JobScheduler.Command> scheduler,
        boolean newChapter,
        boolean confined,
        JobInputs inputs,
        JobOwner owner,
        boolean repair,
        Arithmetic arithmetic,
        long lastGeneration,
        Contender contender)
        implements RunRequestBuilder.With {
    /** Creates a request with no restriction on inputs. */
    public RunRequest(
            JobId job,
            Recipe recipe,
            Path dir,
            boolean resume,
            int workers,
            long fence,
            ActorRef<RunUpdate> replyTo,
            ActorRef<JobScheduler.Command> scheduler,
            boolean newChapter,
            boolean confined) {
        this(
                job,
                recipe,
                dir,
                resume,
                workers,
                fence,
                replyTo,
                scheduler,
                newChapter,
                confined,
                null,
                null,
                false,
                Arithmetic.NEWEST,
                0,
                null);
    }
}

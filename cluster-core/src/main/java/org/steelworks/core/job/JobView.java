package org.steelworks.core.job;

import com.fasterxml.jackson.annotation.JsonIgnore;
import java.util.List;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.schedule.RunningTime;
import org.steelworks.core.spec.RunKind;

/**
 * The public snapshot of a job.
 *
 * @param name the name that its owner gave it
 * @param kind the recipe's kind
 * @param cause why the job is in this state, or empty if no explanation is needed
 * @param priority higher values start first
 * @param step the last stable step, or 0 before the first. For preprocessing, the finished units
 * @param steps the recipe's steps. For preprocessing, the total units, or 0 until they are known
 * @param loss the loss of the last stable step, or null before the first
 * @param tokensPerSecond the throughput of the last stable step, or null before the first
 * @param generation the run's generation number, or 0 before the first
 * @param workers the number of workers now, or when the job ended
 * @param dir the job's folder, or empty once the job is deleted
 * @param submittedMs the submission time, in epoch milliseconds
 * @param changedMs the time of the last state change, in epoch milliseconds
 * @param cleaning the progress of a running preprocessing job, otherwise null
 * @param owner the owner of the token used to submit the job, or null if unknown
 * @param lostSteps the total steps lost in rollbacks
 * @param training the members of a running training job, otherwise null
 * @param group the name of the sweep or other group that the job belongs to, or null
 * @param exempt whether the scheduler never pauses the job
 * @param trust the state of the newest step, or null if the job does not train
 * @param time its running time when the view was made, or null if it has no time limit
 */
public record JobView(
        JobId id,
        String name,
        String kind,
        JobState state,
        Reason cause,
        int priority,
        long step,
        long steps,
        Double loss,
        Double tokensPerSecond,
        long generation,
        int workers,
        String dir,
        long submittedMs,
        long changedMs,
        Cleaning cleaning,
        JobOwner owner,
        long lostSteps,
        Training training,
        String group,
        boolean exempt,
        Results results,
        Trust trust,
        RunningTime time)
        implements JobMessage {

    public JobView withCause(Reason other) {
        return new JobView(
                id,
                name,
                kind,
                state,
                other,
                priority,
                step,
                steps,
                loss,
                tokensPerSecond,
                generation,
                workers,
                dir,
                submittedMs,
                changedMs,
                cleaning,
                owner,
                lostSteps,
                training,
                group,
                exempt,
                results,
                trust,
                time);
    }

    /** The cause in English. */
    public String reason() {
        return cause.english();
    }

    @JsonIgnore
    public boolean isDoubtful() {
        return trust != null && trust.isDoubtful();
    }

    /** See {@link Trust#isRevoked}. */
    @JsonIgnore
    public boolean isRevoked() {
        return trust != null && trust.isRevoked();
    }

    /** The figure to show instead of the loss, or null. */
    public LeadingMetric leading() {
        return training == null || training.leading() == null ? results.leading() : training.leading();
    }

    /** See {@link RunKind#trains}. */
    public boolean trains() {
        return RunKind.ofJob(kind).trains();
    }

    /** Whether the job was deleted. This is the last view of it that watchers receive. */
    public boolean deleted() {
        return dir.isEmpty();
    }

    /**
     * The progress of a preprocessing job.
     *
     * @param bytesDone the input bytes processed, out of {@code bytesTotal} on disk
     * @param documents the number of documents in finished units
     * @param kept how many of those documents were kept
     * @param nodes the number of data nodes that are processing units
     * @param secondsLeft an estimate from the average rate since the run began, or null until there is one
     */
    public record Cleaning(long bytesDone, long bytesTotal, long documents, long kept, int nodes, Double secondsLeft) {}

    /**
     * The workers and the last step of a training job.
     *
     * @param members the workers of the newest generation that are still in the run
     * @param device {@code cpu} or {@code cuda}
     * @param stepGeneration the generation that computed the last stable step
     * @param leading null before the first step, and if the run leads with its loss
     */
    public record Training(List<String> members, String device, long stepGeneration, LeadingMetric leading) {}

    /**
     * A run's latest figures, which outlast the run. Each is null if the run has none.
     *
     * @param validation the validation loss, or the validation reward of GRPO
     */
    public record Results(Double loss, LeadingMetric leading, LeadingMetric validation) {
        public static final Results NONE = new Results(null, null, null);
    }
}

package org.steelworks.core.job;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.JobId;

/** The job scheduler's replies. A change that was answered with {@link Accepted} survives a crash. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "answer")
@JsonSubTypes({
    @JsonSubTypes.Type(value = JobAnswer.Accepted.class, name = "accepted"),
    @JsonSubTypes.Type(value = JobAnswer.Found.class, name = "found"),
    @JsonSubTypes.Type(value = JobAnswer.Acceptable.class, name = "acceptable"),
    @JsonSubTypes.Type(value = JobAnswer.Usage.class, name = "usage"),
    @JsonSubTypes.Type(value = JobAnswer.RecipeText.class, name = "recipe-text"),
    @JsonSubTypes.Type(value = JobAnswer.Listed.class, name = "listed"),
    @JsonSubTypes.Type(value = JobAnswer.DataAdded.class, name = "data-added"),
    @JsonSubTypes.Type(value = JobAnswer.DataMixed.class, name = "data-mixed"),
    @JsonSubTypes.Type(value = JobAnswer.Suspended.class, name = "suspended"),
    @JsonSubTypes.Type(value = JobAnswer.Refused.class, name = "refused")
})
public sealed interface JobAnswer extends JobMessage {
    /**
     * The request was applied, now or earlier. {@code created} is true only for the submission that created the job.
     */
    record Accepted(JobView job, boolean created) implements JobAnswer {}

    /** A trial submission passed all checks, or a device was readmitted. */
    record Acceptable() implements JobAnswer {}

    /** The usage by owner. The name of an unknown owner is empty. Disk space is that of the present. */
    record Usage(Map<String, Double> workerHours, Map<String, Long> diskBytes) implements JobAnswer {}

    record Found(JobView job) implements JobAnswer {}

    record RecipeText(String text) implements JobAnswer {}

    /** A page of jobs in submission order. {@code next} is the cursor for the next page, or null on the last page. */
    record Listed(List<JobView> jobs, String next) implements JobAnswer {
        public Listed {
            jobs = List.copyOf(jobs);
        }
    }

    /**
     * Data shards were added to a job. A running job uses them from its next generation, which forms at once. Any other
     * job uses them when it resumes.
     *
     * @param set the index of the dataset that they were added to
     * @param shards the number of shards
     * @param blocks the number of samples in them
     */
    record DataAdded(JobId job, int set, int shards, long blocks) implements JobAnswer {}

    /**
     * A job's data mixture weights were changed. A running job uses them from its next generation, which forms at once.
     * Any other job uses them when it resumes.
     *
     * @param weights the weights of all datasets, in order
     */
    record DataMixed(JobId job, List<Double> weights) implements JobAnswer {
        public DataMixed {
            weights = List.copyOf(weights);
        }
    }

    /**
     * The scheduler has stopped its runs and starts no more. The next scheduler resumes their jobs.
     *
     * @param unfinished the jobs whose runs did not end in time, and which resume from their newest checkpoint
     */
    record Suspended(List<JobId> unfinished) implements JobAnswer {
        public Suspended {
            unfinished = List.copyOf(unfinished);
        }
    }

    /** The request was rejected, and nothing was changed. */
    record Refused(Cause cause, String reason, String hint) implements JobAnswer {}

    /** The causes of a refusal, each with a code that users can search for. */
    enum Cause {
        NOT_FOUND("STEEL-2001"),
        WRONG_STATE("STEEL-2002"),
        KEY_REUSED("STEEL-2003"),
        INVALID_RECIPE("STEEL-2004"),
        FOLDER_IN_USE("STEEL-2005"),
        QUEUE_FULL("STEEL-2006"),
        INVALID_ARGUMENT("STEEL-2007"),
        OTHER_SCIENCE("STEEL-2008"),
        DATA_REFUSED("STEEL-2009");

        /**
         * Jobs cannot be changed because the journal accepts no writes. This shares its code and status with a full
         * queue, because both are temporary and the same request succeeds later.
         */
        public static final Cause UNAVAILABLE = QUEUE_FULL;

        private final String errorCode;

        Cause(String errorCode) {
            this.errorCode = errorCode;
        }

        /** Returns the error code, in the form {@code STEEL-nnnn}. */
        public String errorCode() {
            return errorCode;
        }
    }
}

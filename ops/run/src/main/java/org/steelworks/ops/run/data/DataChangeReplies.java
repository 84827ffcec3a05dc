package org.steelworks.ops.run.data;

import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.MixtureChange;

/** Builds the replies to requests that change a job's data. */
public final class DataChangeReplies {
    private DataChangeReplies() {}

    public static JobAnswer added(JobId job, Addition addition) {
        return new JobAnswer.DataAdded(job, addition.set(), addition.shards().size(), addition.blocks());
    }

    public static JobAnswer mixed(JobId job, MixtureChange change) {
        return new JobAnswer.DataMixed(job, change.weights());
    }

    public static JobAnswer refused(Throwable failure) {
        return new JobAnswer.Refused(
                JobAnswer.Cause.DATA_REFUSED, Futures.message(Futures.cause(failure)), "The job's data are unchanged");
    }
}

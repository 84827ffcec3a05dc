package org.steelworks.core.simulation.invariant;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.simulation.SimJob;

/** An id that a user has been told belongs to that job for ever. */
final class NoIdHasTwoJobs implements Invariant {
    private final Map<JobId, SimJob> owners = new HashMap<>();

    @Override
    public void onSubmissionAnswered(SimJob job, JobAnswer answer) {
        if (answer instanceof JobAnswer.Accepted accepted) {
            JobId id = accepted.job().id();
            require(owners.computeIfAbsent(id, key -> job).equals(job), () -> id + " is given to a second job");
        }
    }
}

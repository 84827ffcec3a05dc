package org.steelworks.core.simulation.invariant;

import org.jspecify.annotations.Nullable;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimUser;

/** An acknowledged request is never lost, and a job does not stop or start again without one, unless its sweep drops it or its time is used up. */
final class RequestsAreKept implements Invariant {
    @Override
    public void onSubmissionAnswered(SimJob job, JobAnswer answer) {
        require(answer instanceof JobAnswer.Accepted, () -> "a submission is answered with " + answer);
    }

    @Override
    public void onLaunched(SimJob job) {
        require(job.world.user.mayExist(job), () -> job.id + " runs after its deletion");
    }

    @Override
    public void onListed(SimJob job, SimUser.Acknowledged known, @Nullable JobView view) {
        require(
                known.exists == (view != null),
                () -> job.id + (known.exists ? " was accepted, and is gone" : " was deleted, and is back"));
        if (view == null) {
            return;
        }
        JobState state = view.state();
        require(view.id().equals(job.id), () -> job.id + " has become " + view.id());
        require(view.priority() == known.priority, () -> job.id + " has lost its priority");
        require(!known.finished || state.ended(), () -> job.id + " had ended, and is " + state);
        require(
                !known.stopped || state.ended() || state == JobState.STOPPING,
                () -> job.id + " was stopped, and is " + state);
        require(
                known.stopped
                        || state != JobState.STOPPED
                        || view.cause().is(ReasonCode.HALVING_DROPPED)
                        || view.cause().is(ReasonCode.TIME_LIMIT),
                () -> job.id + " has stopped without a request");
    }
}

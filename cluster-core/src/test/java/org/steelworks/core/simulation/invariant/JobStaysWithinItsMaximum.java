package org.steelworks.core.simulation.invariant;

import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.simulation.SimJob;
import org.steelworks.core.simulation.SimWorld;

/**
 * The scheduler grants a job at most {@code cluster.workers.max}, or the number of its last {@code steel scale}. A run that
 * has more workers gives them up. It may borrow one more to settle a dispute.
 */
final class JobStaysWithinItsMaximum implements Invariant {
    /** A shrink takes an audit and perhaps a checkpoint, whose write may have to be repeated. */
    private static final long SHRINK_NS = 60_000 * MS;
    /** A run that waits, for example for missing state, cannot shrink meanwhile. */
    private static final long SHRINK_STEPS = 10;

    /** Each job's maximum, in the order of the journal. That order decides whether a grant follows a request. */
    private final Map<String, Integer> maximums = new HashMap<>();

    private final Delays<SimJob> oversized = new Delays<>();
    private final Map<SimJob, Long> oversizedSinceStep = new HashMap<>();

    @Override
    public void onJobEvents(SimWorld world, List<JobEvent> events) {
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Submitted submitted) {
                maximums.put(submitted.job(), submitted.maxWorkers());
            } else if (event instanceof JobEvent.Limited limited) {
                maximums.put(limited.job(), limited.workers());
            } else if (event instanceof JobEvent.Scaled scaled) {
                maximums.put(scaled.job(), scaled.workers());
            } else if (event instanceof JobEvent.Launched launched) {
                requireGrant(launched.job(), launched.workers());
            } else if (event instanceof JobEvent.Widened widened) {
                requireGrant(widened.job(), widened.workers());
            } else if (event instanceof JobEvent.Narrowed narrowed) {
                requireGrant(narrowed.job(), narrowed.workers());
            }
        }
    }

    private void requireGrant(String job, int workers) {
        int maximum = maximums.getOrDefault(job, 0);
        require(workers <= maximum, () -> job + " is granted " + workers + " workers, but its maximum is " + maximum);
    }

    @Override
    public void onTime(SimWorld world) {
        for (SimJob job : world.jobs) {
            long ns = oversized.measure(world, job, !world.diskFull && isOversized(job), job.disturbedUntilNs());
            if (ns <= 0) {
                oversizedSinceStep.put(job, job.lastAcceptedStep);
            }
            require(
                    ns < SHRINK_NS || job.lastAcceptedStep < oversizedSinceStep.getOrDefault(job, 0L) + SHRINK_STEPS,
                    () -> job.id + " keeps " + job.countMembers() + " workers, but its maximum is "
                            + world.user.maxWorkers(job));
        }
    }

    private static boolean isOversized(SimJob job) {
        int voters = job.devices.record.disputed().isEmpty() ? 0 : 1;
        return job.plan != null && job.countMembers() > job.world.user.maxWorkers(job) + voters;
    }
}

package org.steelworks.gpu.worker;

import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.reward.RewardFunction;
import org.steelworks.gpu.plan.OverlapRule;
import org.steelworks.gpu.state.SnapshotSink;
import org.steelworks.gpu.state.StateSource;

/** The worker dependencies that other modules implement and the composition root injects. */
public interface WorkerDependencies {
    /** Returns the source of a run's checkpoints and initial weights. */
    StateSource source(RunSetup setup);

    /** Returns a run's reward function, or null if the run has no rollouts. */
    RewardFunction rewardFunction(RunSetup setup);

    /** Returns the writer for a run's snapshots. {@code member} names this worker's file. */
    SnapshotSink sink(RunSetup setup, String member);

    /** Whether a run's updates overlap the next forward pass. The results are the same either way. */
    default boolean overlapsUpdates(RunSetup setup) {
        return OverlapRule.overlapsUpdates(setup.train());
    }

    /** Lets a test inject a fault. */
    default void onFaultPoint(FaultPoint point) {}
}

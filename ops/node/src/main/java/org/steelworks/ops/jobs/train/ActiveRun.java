package org.steelworks.ops.jobs.train;

import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.feed.RunFeeder;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.files.RunFiles;
import org.steelworks.ops.run.files.ShardIntegrityTracker;

/**
 * The parts of a run whose coordinator exists. It records a moved feed or a damaged shard in the run's files, and
 * tells the coordinator. The launcher calls it on its own thread.
 */
record ActiveRun(
        RunSpec.Training spec,
        RunDataState data,
        RunFiles files,
        FailoverFeed feed,
        ActorRef<RunCoordinator.Command> coordinator,
        Consumer<ShardScrubber.Command> scrubber) {
    void onFeedWaits(boolean waits) {
        scrubber.accept(new ShardScrubber.Feed(!waits));
    }

    void onFeedFailed(String reason) {
        feed.failed(reason);
        onFeedWaits(true);
    }

    void onFeedMoved(RunFeeder.Source source) {
        feed.switchSource(source);
        stopIfDamaged(
                "the feed moved to " + source.node(), shards -> shards.onFeedMoved(source.node(), source.repaired()));
        coordinator.tell(new RunCoordinator.FeedMoved(source.reason()));
    }

    void onDamage(RunFeeder.Damaged damaged) {
        if (files.hasOpened()) {
            stopIfDamaged(damaged.damage().message(), shards -> shards.recordDamage(damaged.node(), damaged.damage()));
        } else {
            // a fork is still replaying, and compares each step with the ledger
            onFeedFailed(damaged.damage().message());
        }
    }

    /** @param stateUpdate updates the shard state, and returns the reason to stop or an empty reason */
    private void stopIfDamaged(String description, RunFiles.ShardWork<Reason> stateUpdate) {
        var _ = files.withShards(stateUpdate)
                .exceptionally(error -> Reason.plain(description + "; " + ShardIntegrityTracker.FILE
                        + " cannot be written: " + Futures.message(Futures.cause(error))))
                .thenAccept(cause -> {
                    if (!cause.isEmpty()) {
                        coordinator.tell(new RunCoordinator.ShardDamaged(cause));
                        // The coordinator must hear of the damage before it hears of the last checkpoint.
                        onFeedWaits(true);
                    }
                });
    }
}

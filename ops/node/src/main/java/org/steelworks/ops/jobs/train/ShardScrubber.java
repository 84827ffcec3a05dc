package org.steelworks.ops.jobs.train;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.io.Futures;
import org.steelworks.data.feed.RunFeeder;
import org.steelworks.ops.run.files.RunFiles;
import org.steelworks.ops.run.files.ShardIntegrityTracker;

/**
 * Re-hashes a run's shards during training, one at a time and at a limited rate, and pauses between passes. After the last
 * step it makes one more pass, at full speed.
 */
final class ShardScrubber extends AbstractBehavior<ShardScrubber.Command> {
    /**
     * The ratio of pause time to verification time, which keeps the check from slowing a small run. The pause is
     * clamped to the limits below.
     */
    private static final long PAUSE_FACTOR = 10;

    private static final long MIN_PAUSE_S = 5;
    private static final long MAX_PAUSE_S = 3600;

    /** The first pause is short, so that the check makes progress even if the run restarts often. */
    private static final long MAX_FIRST_PAUSE_S = 60;

    sealed interface Command {}

    /** Asks for the last pass. {@code done} completes once every training shard has passed a check after the last step. */
    record Finish(CompletableFuture<Void> done) implements Command {}

    /** Says whether a node can check shards. While none can, the run does not wait for its last pass. */
    record Feed(boolean isAvailable) implements Command {}

    private record Due() implements Command {}

    private record ShardSelected(ShardIntegrityTracker.Check check) implements Command {}

    private record Intact() implements Command {}

    private record PassEnded(boolean isLast) implements Command {}

    private record FilesFailed(Throwable failure) implements Command {}

    private final TimerScheduler<Command> timers;
    private final RunFiles files;
    private final ActorRef<RunFeeder.Command> feeder;
    private final ActorRef<RunFeeder.Intact> replyAdapter;
    private final long bytesPerSecond;
    private final long pauseSeconds;
    private ShardIntegrityTracker.Check check;
    private boolean hasFeed = true;
    /** Null outside the last pass. */
    private CompletableFuture<Void> lastPass;

    /**
     * @param bytes the approximate total size of the shards
     * @param bytesPerSecond the read rate, above 0
     */
    static Behavior<Command> create(
            RunFiles files, ActorRef<RunFeeder.Command> feeder, long bytes, long bytesPerSecond) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new ShardScrubber(context, timers, files, feeder, bytes, bytesPerSecond)));
    }

    private ShardScrubber(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            RunFiles files,
            ActorRef<RunFeeder.Command> feeder,
            long bytes,
            long bytesPerSecond) {
        super(context);
        this.timers = timers;
        this.files = files;
        this.feeder = feeder;
        this.replyAdapter = context.messageAdapter(RunFeeder.Intact.class, intact -> new Intact());
        this.bytesPerSecond = bytesPerSecond;
        this.pauseSeconds = Math.max(MIN_PAUSE_S, PAUSE_FACTOR * bytes / bytesPerSecond);
        pause(MAX_FIRST_PAUSE_S);
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Due.class, due -> onDue())
                .onMessage(Finish.class, this::onFinish)
                .onMessage(Feed.class, this::onFeed)
                .onMessage(ShardSelected.class, this::onShardSelected)
                .onMessage(Intact.class, intact -> onIntact(check))
                .onMessage(PassEnded.class, this::onPassEnded)
                .onMessage(FilesFailed.class, this::onFilesFailed)
                .build();
    }

    private Behavior<Command> onDue() {
        boolean isLast = lastPass != null;
        return withShardState(shards -> next(shards, isLast));
    }

    private static Command next(ShardIntegrityTracker shards, boolean isLastPass) {
        return isLastPass
                ? shards.nextUnchecked().<Command>map(ShardSelected::new).orElse(new PassEnded(true))
                : new ShardSelected(shards.nextCheck());
    }

    private Behavior<Command> onFinish(Finish finish) {
        lastPass = finish.done();
        if (!hasFeed) {
            endLastPass();
        } else if (timers.isTimerActive(new Due())) {
            timers.cancel(new Due());
            onDue();
        }
        return this;
    }

    private Behavior<Command> onFeed(Feed feed) {
        hasFeed = feed.isAvailable();
        if (!hasFeed) {
            endLastPass();
        }
        return this;
    }

    private Behavior<Command> onPassEnded(PassEnded ended) {
        if (ended.isLast()) {
            endLastPass();
        }
        return lastPass == null ? pause(MAX_PAUSE_S) : onDue();
    }

    private void endLastPass() {
        if (lastPass != null) {
            lastPass.complete(null);
            lastPass = null;
        }
    }

    private Behavior<Command> pause(long maxSeconds) {
        timers.startSingleTimer(new Due(), Duration.ofSeconds(Math.min(pauseSeconds, maxSeconds)));
        return this;
    }

    private Behavior<Command> onShardSelected(ShardSelected selected) {
        check = selected.check();
        feeder.tell(new RunFeeder.Check(
                check.sha256(), check.nodes(), lastPass == null ? bytesPerSecond : Long.MAX_VALUE, replyAdapter));
        return this;
    }

    private Behavior<Command> onIntact(ShardIntegrityTracker.Check finishedCheck) {
        boolean isLast = lastPass != null;
        return withShardState(
                shards -> shards.markVerified(finishedCheck) && !isLast ? new PassEnded(false) : next(shards, isLast));
    }

    private Behavior<Command> withShardState(RunFiles.ShardWork<Command> work) {
        getContext()
                .pipeToSelf(
                        files.withShards(work), (next, failure) -> failure == null ? next : new FilesFailed(failure));
        return this;
    }

    /**
     * Logs the failure and pauses. It is expected at shutdown, because the run's files close shortly before this actor
     * stops.
     */
    private Behavior<Command> onFilesFailed(FilesFailed failed) {
        getContext().getLog().info("the shard check pauses: {}", Futures.message(Futures.cause(failed.failure())));
        endLastPass();
        return pause(MAX_FIRST_PAUSE_S);
    }
}

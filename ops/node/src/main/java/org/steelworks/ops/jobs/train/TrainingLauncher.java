package org.steelworks.ops.jobs.train;

import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.RunStart;
import org.steelworks.data.feed.RunFeeder;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.jobs.eval.DpoReferenceJob;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.platform.machine.GpuReadings;
import org.steelworks.ops.run.curves.StepListener;
import org.steelworks.ops.run.files.Replication;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.finetune.ReferencePass;
import org.steelworks.ops.run.inputs.InputCheck;

/**
 * The actor of a training job. It takes the run through four phases, each of which owns its data:
 * {@link Preparing} → {@link FindingFeed} → {@link Opening} → {@link Running}.
 *
 * <p>{@link RunOpener} does the slow work between the phases, and {@link RunAssembly} starts the coordinator. Until
 * then, {@link RunStart} holds the scheduler's commands and {@link DataChanges} holds the data changes. Once
 * {@link RunStart} has ended the run, the phase no longer changes. All state is confined to the actor's thread.
 */
public final class TrainingLauncher extends AbstractBehavior<TrainingLauncher.Message> implements RunStart.Port {
    sealed interface Message {}

    private record Request(RunCommand command) implements Message {}

    private record FeederReport(RunFeeder.Report report) implements Message {}

    /** Continues on the actor's thread after work on another thread, or after a delay. */
    private record Continue(Runnable action) implements Message {}

    /**
     * The node's services that a run uses.
     *
     * @param copies returns the replication state of a run folder
     */
    public record NodeServices(
            RunFeeder.LocalNode localFeedNode,
            Consumer<RunObservation> watcher,
            Clock clock,
            StepListener meters,
            GpuReadings gpus,
            Function<Path, Replication> copies) {}

    private final RunRequest request;
    private final NodeServices node;
    private final JobTasks tasks;
    private final JobMirror mirror;
    private final RunOpener opener;
    private final DataChanges changes;
    private final RunStart start = new RunStart(this);
    private Phase phase;
    private Runnable closeFiles = () -> {};

    /**
     * @param restoreCheck supplies the access check for a run restored from the job's mirror, or null if the job may use
     *     any file
     */
    public static Behavior<RunCommand> launch(
            RunRequest request, NodeServices node, Supplier<InputCheck> restoreCheck) {
        Behavior<Message> behavior = Behaviors.setup(context -> {
            RunRequest measured = request.withReplyTo(
                    context.spawn(ResultReporter.create(request), "results", DispatcherSelector.blocking()));
            return new TrainingLauncher(context, measured, node, restoreCheck);
        });
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Request::new));
    }

    private TrainingLauncher(
            ActorContext<Message> context, RunRequest request, NodeServices node, Supplier<InputCheck> restoreCheck) {
        super(context);
        ActorRef<Message> self = context.getSelf();
        Executor actorThread = action -> self.tell(new Continue(action));
        Executor blocking = context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
        boolean newChapter = request.newChapter()
                || TrainingSettings.newChapter(context.getSystem().settings().config());
        this.request = request;
        this.node = node;
        this.tasks = new JobTasks(context.getSystem(), request);
        this.mirror = new JobMirror(request, node.localFeedNode().name());
        this.opener = new RunOpener(request, newChapter, tasks, blocking);
        this.changes = new DataChanges(request.job(), ChildTasks.of(context.getSystem()), blocking, actorThread);
        context.scheduleOnce(RunStart.FEED_GRACE, self, new Continue(start::onFeedGraceOver));
        Runnable readSteps = () -> {
            boolean unsaved = new SavedSteps(request).hasUnsaved();
            actorThread.execute(() -> start.onSteps(unsaved));
        };
        Preparing preparing = new Preparing();
        this.phase = preparing;
        preparing.awaitFolder(CompletableFuture.runAsync(readSteps, blocking)
                .thenComposeAsync(read -> mirror.restore(tasks, restoreCheck), blocking)
                .thenCompose(restored -> opener.prepareFolder(null)));
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(Request.class, received -> onCommand(received.command()))
                .onMessage(FeederReport.class, received -> onFeederReport(received.report()))
                .onMessage(Continue.class, this::onContinue)
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Message> onCommand(RunCommand command) {
        if (command instanceof RunCommand.ChangeData change) {
            changes.onRequest(change);
        } else {
            start.onCommand(command);
        }
        if (command instanceof RunCommand.Slots slots) {
            phase.onSlots(slots);
        }
        return this;
    }

    private Behavior<Message> onFeederReport(RunFeeder.Report report) {
        if (start.hasEnded()) {
            return this;
        }
        if (report instanceof RunFeeder.Waiting waits) {
            report(new RunUpdate.Waiting(waits.reason()));
            start.onFeedMissing(!waits.reason().isEmpty());
            phase.onFeedWaits(!waits.reason().isEmpty());
        } else {
            phase.onFeederReport(report);
        }
        return this;
    }

    private Behavior<Message> onContinue(Continue next) {
        next.action().run();
        return this;
    }

    private Behavior<Message> onPostStop() {
        mirror.close();
        tasks.cancel();
        // If the run ended during a replay, no coordinator has closed the files.
        closeFiles.run();
        changes.onRunEnded();
        return this;
    }

    @Override
    public void cancelTasks() {
        tasks.cancel();
        // The reference pass may outlive its phase.
        getContext().getChild(Preparing.REFERENCE_PASS).ifPresent(getContext()::stop);
    }

    @Override
    public void report(RunUpdate update) {
        request.replyTo().tell(update);
    }

    @Override
    public long newestCheckpoint() {
        return new SavedSteps(request).newestCheckpoint();
    }

    /** Handles the outcome of a phase's work on the actor's thread, unless the run has ended by then. */
    private <T> void await(CompletionStage<T> work, Consumer<T> onResult, Consumer<Throwable> onFailure) {
        getContext()
                .pipeToSelf(
                        work,
                        (result, failure) -> new Continue(() -> {
                            if (tasks.isCancellation(failure)) {
                                start.onCancelled();
                            }
                            if (start.hasEnded()) {
                                return;
                            }
                            if (failure == null) {
                                onResult.accept(result);
                            } else {
                                onFailure.accept(failure);
                            }
                        }));
    }

    /** Ends a run that has no coordinator yet. */
    private void fail(Throwable error) {
        Throwable failure = Futures.cause(error);
        getContext().getLog().debug("run {} cannot open its data", request.job(), failure);
        if (phase.ownsFolder()) {
            new RunLog(request.dir(), node.clock())
                    .accept(new RunObservation.JobNotice(
                            opener.run(), node.clock().instant(), "failed", "", Reason.plain(failure.getMessage())));
        }
        start.onFailed(String.valueOf(failure.getMessage()));
        changes.onStartFailed(failure);
    }

    /** The methods' bodies apply to a phase that has a prepared folder and no coordinator. */
    private abstract class Phase {
        boolean ownsFolder() {
            return true;
        }

        void onSlots(RunCommand.Slots slots) {}

        void onFeedWaits(boolean waits) {}

        void onFeederReport(RunFeeder.Report report) {
            if (report instanceof RunFeeder.Failed failed) {
                fail(new InvalidShard(failed.reason()));
            } else if (report instanceof RunFeeder.Damaged damaged) {
                fail(new InvalidShard(damaged.damage().message()));
            }
        }
    }

    /** The folder is restored and prepared. If that needs DPO's reference pass, it is prepared again with the scores. */
    private final class Preparing extends Phase {
        static final String REFERENCE_PASS = "reference";

        private Optional<RunCommand.Slots> latestSlots = Optional.empty();
        private Optional<ActorRef<Object>> referencePass = Optional.empty();

        /** Until the folder is prepared, it may belong to another run. */
        @Override
        boolean ownsFolder() {
            return false;
        }

        @Override
        void onSlots(RunCommand.Slots slots) {
            latestSlots = Optional.of(slots);
            referencePass.ifPresent(pass -> pass.tell(slots));
        }

        void awaitFolder(CompletionStage<RunOpener.Folder> folder) {
            await(folder, this::onPrepared, this::onFailure);
        }

        private void onFailure(Throwable failure) {
            if (Futures.cause(failure) instanceof ReferencePass.ScoresMissing missing) {
                startReferencePass(missing.pairs());
            } else {
                fail(failure);
            }
        }

        private void startReferencePass(ReferencePass.Pairs pairs) {
            // The reference pass needs the workers, so their state is lost in any case.
            start.onSteps(false);
            if (start.isCancelled()) {
                start.onCancelled();
                return;
            }
            CompletableFuture<ReferencePass.Scored> scores = new CompletableFuture<>();
            ActorRef<Object> pass = getContext()
                    .spawn(
                            DpoReferenceJob.launch(request, pairs, node.watcher(), node.clock(), scores),
                            REFERENCE_PASS);
            referencePass = Optional.of(pass);
            latestSlots.ifPresent(pass::tell);
            awaitFolder(scores.thenCompose(opener::prepareFolder));
        }

        private void onPrepared(RunOpener.Folder folder) {
            start.onPrepared();
            ActorRef<RunFeeder.Report> reports = getContext().messageAdapter(RunFeeder.Report.class, FeederReport::new);
            ActorRef<RunFeeder.Command> feeder = getContext()
                    .spawn(
                            ActorHealth.monitored(
                                    "feeder",
                                    RunFeeder.create(folder.shards(), request.fence(), node.localFeedNode(), reports)),
                            "feeder",
                            ActorHealth.props());
            getContext().watch(feeder);
            phase = new FindingFeed(folder, feeder);
        }
    }

    /** The feeder looks for a node that has the shards. */
    private final class FindingFeed extends Phase {
        private final RunOpener.Folder folder;
        private final ActorRef<RunFeeder.Command> feeder;

        FindingFeed(RunOpener.Folder folder, ActorRef<RunFeeder.Command> feeder) {
            this.folder = folder;
            this.feeder = feeder;
        }

        @Override
        void onFeederReport(RunFeeder.Report report) {
            if (report instanceof RunFeeder.Ready ready) {
                start.onFeedMissing(false);
                Opening opening = new Opening(new FailoverFeed(feeder, ready.source()));
                phase = opening;
                await(opener.open(folder, ready.listing()), opening::onOpened, TrainingLauncher.this::fail);
            } else {
                super.onFeederReport(report);
            }
        }
    }

    /** The run is identified, and its data state is built from the shards. The feed may move meanwhile. */
    private final class Opening extends Phase {
        private final FailoverFeed feed;

        Opening(FailoverFeed feed) {
            this.feed = feed;
        }

        @Override
        void onFeederReport(RunFeeder.Report report) {
            if (report instanceof RunFeeder.FailedOver moved) {
                feed.switchSource(moved.source());
            } else {
                super.onFeederReport(report);
            }
        }

        void onOpened(RunOpener.Opened opened) {
            feed.dataState(opened.data());
            RunAssembly assembly = new RunAssembly(getContext(), request, node, mirror, opened, feed);
            closeFiles = assembly::closeFiles;
            ActorRef<Message> self = getContext().getSelf();
            ActiveRun run = assembly.start(start, () -> self.tell(new Request(new RunCommand.Stop())));
            phase = new Running(run);
            changes.onRunning(run);
        }
    }

    /** The coordinator exists, and reports the run's result itself. */
    private final class Running extends Phase {
        private final ActiveRun run;

        Running(ActiveRun run) {
            this.run = run;
        }

        @Override
        void onFeedWaits(boolean waits) {
            run.onFeedWaits(waits);
        }

        @Override
        void onFeederReport(RunFeeder.Report report) {
            switch (report) {
                case RunFeeder.FailedOver moved -> run.onFeedMoved(moved.source());
                case RunFeeder.Damaged damaged -> run.onDamage(damaged);
                case RunFeeder.Failed failed -> run.onFeedFailed(failed.reason());
                default -> changes.onOfferAnswered(report);
            }
        }
    }
}

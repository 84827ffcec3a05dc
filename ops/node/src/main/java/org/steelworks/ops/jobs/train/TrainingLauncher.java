package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.StashBuffer;
import org.steelworks.checkpoint.policy.SaveSchedule;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.core.run.RunStart;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.data.feed.RunFeeder;
import org.steelworks.data.feed.ShardRequest;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.InvalidMixture;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.jobs.eval.DpoReferenceJob;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.platform.machine.GpuReadings;
import org.steelworks.ops.run.curves.MetricsTail;
import org.steelworks.ops.run.curves.RunSinks;
import org.steelworks.ops.run.curves.StepListener;
import org.steelworks.ops.run.data.AddedShards;
import org.steelworks.ops.run.data.DataChangeReplies;
import org.steelworks.ops.run.data.RequestedWeights;
import org.steelworks.ops.run.data.RunDataState;
import org.steelworks.ops.run.data.StoppedRunData;
import org.steelworks.ops.run.files.Replication;
import org.steelworks.ops.run.files.RunFiles;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.finetune.ReferencePass;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.PlanForkReplay;
import org.steelworks.ops.run.inputs.InputCheck;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.replay.ReplayStage;
import org.steelworks.ops.transfer.copy.RunFilesHost;

/**
 * Starts a training run and owns its coordinator. It asks a node to open the run's data, starts the coordinator, and
 * notifies it when the feed moves to another node.
 *
 * <p>States: preparing the folder → opening the shards → building the data state → running. {@link RunStart} holds
 * stop requests until the coordinator exists. Data changes are stashed until then, and while another is in progress.
 */
public final class TrainingLauncher extends AbstractBehavior<TrainingLauncher.Message> implements RunStart.Port {
    private static final int STASH_CAPACITY = 64;

    sealed interface Message {}

    private record Request(RunCommand command) implements Message {}

    private record StepsRead(boolean unsaved) implements Message {}

    private record FeedGraceOver() implements Message {}

    private record FolderPrepared(
            PrepareFolder.Prepared run, ShardRequest shards, DataRecord storedRecord, Throwable failure)
            implements Message {}

    private record FeederReport(RunFeeder.Report report) implements Message {}

    private record Opened(
            IdentifyRun.Identity identity,
            RunDataState dataState,
            List<ReplayStage> replay,
            OptionalDouble haltValidation,
            Throwable failure)
            implements Message {}

    private record ShardsValidated(Addition addition, Throwable failure) implements Message {}

    /** The result of storing a data change. {@code feederUpdate} is a message for the feeder, or null. */
    private record DataChanged(JobAnswer stored, RunFeeder.CommitAddition feederUpdate, Throwable failure)
            implements Message {}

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
    private final StashBuffer<Message> stash;
    private final Executor blockingExecutor;
    private final JobTasks tasks;
    private final JobMirror mirror;
    private final RunStart start = new RunStart(this);
    private final boolean newChapter;
    private final boolean excludesFaulty;
    private ActorRef<RunCoordinator.Command> coordinator;
    private ActorRef<RunFeeder.Command> feeder;
    /** DPO's reference pass on the GPU nodes, or null. */
    private ActorRef<Object> referenceJob;
    /** The latest slots from the scheduler, or null. */
    private RunCommand.Slots slots;

    /** The prepared run spec. For fine-tuning, it points to the tokenized rows. */
    private RunSpec.Training spec;

    private Arithmetic firstArithmetic;
    private DataRecord storedRecord;
    private FailoverFeed feed;
    private RunDataState dataState;
    private RunFiles files;
    /** The data change in progress, or null. */
    private RunCommand.ChangeData pendingChange;
    /** The shards being opened if that change is an addition, otherwise null. */
    private ShardRequest.Added pendingAddition;
    /** The report on a new fork and on newly tokenized examples, which is logged once. */
    private List<ReportLine> report = List.of();
    /** The warnings about changed inputs, which become events once the run's files exist. */
    private List<String> inputChanges = List.of();
    /** The warning about the quantized starting model, which likewise becomes an event. */
    private Reason quantizationWarning = Reason.NONE;
    /** Why the run cannot begin, or null. */
    private Throwable failure;

    /**
     * @param restoreCheck supplies the access check for a run restored from the job's mirror, or null if the job may use
     *     any file
     */
    public static Behavior<RunCommand> launch(
            RunRequest request, NodeServices node, Supplier<InputCheck> restoreCheck) {
        Behavior<Message> behavior = Behaviors.setup(context -> {
            RunRequest measured = request.withReplyTo(
                    context.spawn(ResultReporter.create(request), "results", DispatcherSelector.blocking()));
            return Behaviors.withStash(
                    STASH_CAPACITY, stash -> new TrainingLauncher(context, stash, measured, node, restoreCheck));
        });
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Request::new));
    }

    private TrainingLauncher(
            ActorContext<Message> context,
            StashBuffer<Message> stash,
            RunRequest request,
            NodeServices node,
            Supplier<InputCheck> restoreCheck) {
        super(context);
        this.request = request;
        this.node = node;
        this.stash = stash;
        this.newChapter = request.newChapter()
                || TrainingSettings.newChapter(context.getSystem().settings().config());
        this.excludesFaulty =
                TrainingSettings.excludesFaulty(context.getSystem().settings().config());
        this.tasks = new JobTasks(context.getSystem(), request);
        this.mirror = new JobMirror(request, node.localFeedNode().name());
        this.blockingExecutor = context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
        ActorRef<Message> self = context.getSelf();
        context.scheduleOnce(RunStart.FEED_GRACE, self, new FeedGraceOver());
        context.pipeToSelf(
                CompletableFuture.runAsync(
                                () -> self.tell(new StepsRead(new SavedSteps(request).hasUnsaved())), blockingExecutor)
                        .thenComposeAsync(read -> mirror.restore(tasks, restoreCheck), blockingExecutor)
                        .thenCompose(restored -> prepare(null)),
                TrainingLauncher::preparedOrFailed);
    }

    /** May be called on any thread. */
    private CompletionStage<FolderPrepared> prepare(ReferencePass.Scored referenceScores) {
        return tasks.start(new PrepareFolder(
                        request.job(),
                        request.recipe(),
                        request.dir(),
                        request.confined(),
                        !request.resume(),
                        request.inputs() != null,
                        request.arithmetic(),
                        referenceScores))
                .thenCompose(prepared -> Futures.supply(blockingExecutor, () -> requestShards(prepared)));
    }

    private static FolderPrepared preparedOrFailed(FolderPrepared prepared, Throwable error) {
        return error == null ? prepared : new FolderPrepared(null, null, null, error);
    }

    private Behavior<Message> startReferencePass(ReferencePass.Pairs pairs) {
        // The reference pass needs the workers, so their state is lost in any case.
        start.onSteps(false);
        if (start.isCancelled()) {
            start.onCancelled();
            return this;
        }
        CompletableFuture<ReferencePass.Scored> referenceScores = new CompletableFuture<>();
        referenceJob = getContext()
                .spawn(
                        DpoReferenceJob.launch(request, pairs, node.watcher(), node.clock(), referenceScores),
                        "reference");
        confineReferencePass();
        getContext().pipeToSelf(referenceScores.thenCompose(this::prepare), TrainingLauncher::preparedOrFailed);
        return this;
    }

    /** Reads the data record, and builds the request for the prepared run's shards. */
    private FolderPrepared requestShards(PrepareFolder.Prepared prepared) throws IOException {
        DataRecord record = RunDataFile.read(request.dir());
        ShardRequest shards = RunDataState.request(run(), prepared.spec(), request.dir(), record);
        boolean paddingIsOpen =
                AutoKeys.isOpen(request.recipe(), AutoKeys.IGNORE_INDEX) && !RunInputCopies.hasStarted(request.dir());
        return new FolderPrepared(prepared, shards.withPadding(shards.padId(), paddingIsOpen), record, null);
    }

    private RunId run() {
        return new RunId(request.job().value());
    }

    @Override
    public Receive<Message> createReceive() {
        return newReceiveBuilder()
                .onMessage(StepsRead.class, this::onStepsRead)
                .onMessage(FeedGraceOver.class, over -> onFeedGraceOver())
                .onMessage(FolderPrepared.class, this::onFolderPrepared)
                .onMessage(FeederReport.class, this::onFeederReport)
                .onMessage(Opened.class, this::onOpened)
                .onMessage(Request.class, this::onRequest)
                .onMessage(ShardsValidated.class, this::onShardsValidated)
                .onMessage(DataChanged.class, this::onChanged)
                .onSignal(PostStop.class, stopped -> onPostStop())
                .build();
    }

    private Behavior<Message> onRequest(Request received) {
        if (received.command() instanceof RunCommand.ChangeData change) {
            onChangeData(received, change);
        } else {
            start.onCommand(received.command());
        }
        if (received.command() instanceof RunCommand.Slots next) {
            slots = next;
            confineReferencePass();
        }
        return this;
    }

    private void confineReferencePass() {
        if (referenceJob != null && slots != null && spec == null) {
            referenceJob.tell(slots);
        }
    }

    private Behavior<Message> onStepsRead(StepsRead read) {
        start.onSteps(read.unsaved());
        return this;
    }

    private Behavior<Message> onFeedGraceOver() {
        start.onFeedGraceOver();
        return this;
    }

    @Override
    public void cancelTasks() {
        tasks.cancel();
        if (referenceJob != null) {
            getContext().stop(referenceJob);
        }
    }

    @Override
    public void report(RunUpdate update) {
        request.replyTo().tell(update);
    }

    @Override
    public long newestCheckpoint() {
        return new SavedSteps(request).newestCheckpoint();
    }

    private void onChangeData(Request received, RunCommand.ChangeData change) {
        if (failure != null) {
            change.replyTo().tell(DataChangeReplies.refused(failure));
        } else if (coordinator == null || pendingChange != null) {
            if (stash.isFull()) {
                change.replyTo()
                        .tell(DataChangeReplies.refused(
                                new IOException("too many data changes are already queued: try again later")));
            } else {
                stash.stash(received);
            }
        } else {
            pendingChange = change;
            try {
                StoppedRunData.requireChangeableData(spec, "job " + request.job());
            } catch (IOException e) {
                getContext().getSelf().tell(new DataChanged(null, null, e));
                return;
            }
            if (change instanceof RunCommand.AddData add) {
                addShards(add);
            } else {
                changeMixture((RunCommand.MixData) change);
            }
        }
    }

    private void addShards(RunCommand.AddData received) {
        try {
            pendingAddition = AddedShards.added(spec, received.paths(), received.set());
            feeder.tell(new RunFeeder.Offer(pendingAddition));
        } catch (InvalidShard e) {
            getContext().getSelf().tell(new DataChanged(null, null, e));
        }
    }

    private void changeMixture(RunCommand.MixData received) {
        try {
            Map<Integer, Double> weights = RequestedWeights.of(spec, received.weights());
            awaitStored(
                    files.changeMixture(weights).thenApply(stored -> DataChangeReplies.mixed(request.job(), stored)),
                    null);
        } catch (InvalidMixture e) {
            getContext().getSelf().tell(new DataChanged(null, null, e));
        }
    }

    /**
     * Fails all pending data change requests. A change that was just stored still takes effect when the run resumes.
     */
    private Behavior<Message> onPostStop() {
        mirror.close();
        tasks.cancel();
        if (files != null) {
            // If the run ended during a replay, no coordinator has closed the files.
            var unused = files.close();
        }
        JobAnswer rejection = DataChangeReplies.refused(new IOException("the run of job " + request.job()
                + " ended before the change was stored: repeat the request; a change that was already stored"
                + " will be refused"));
        if (pendingChange != null) {
            pendingChange.replyTo().tell(rejection);
        }
        stash.forEach(message -> {
            if (message instanceof Request received && received.command() instanceof RunCommand.ChangeData change) {
                change.replyTo().tell(rejection);
            }
        });
        return this;
    }

    private Behavior<Message> onShardsValidated(ShardsValidated validated) {
        if (validated.failure() != null) {
            return rejectChange(validated.failure());
        }
        Addition addition = validated.addition();
        awaitStored(
                files.addData(addition).thenApply(done -> DataChangeReplies.added(request.job(), addition)),
                new RunFeeder.CommitAddition(pendingAddition, addition.shards()));
        return this;
    }

    /** @param feederUpdate the message for the feeder once the change is stored, or null */
    private void awaitStored(CompletionStage<JobAnswer> stored, RunFeeder.CommitAddition feederUpdate) {
        getContext().pipeToSelf(stored, (answer, error) -> new DataChanged(answer, feederUpdate, error));
    }

    private Behavior<Message> onChanged(DataChanged changed) {
        if (changed.failure() != null) {
            return rejectChange(changed.failure());
        }
        if (changed.feederUpdate() != null) {
            feeder.tell(changed.feederUpdate());
        }
        coordinator.tell(new RunCoordinator.DataChangePending());
        return finishChange(changed.stored());
    }

    private Behavior<Message> rejectChange(Throwable cause) {
        return finishChange(DataChangeReplies.refused(cause));
    }

    private Behavior<Message> finishChange(JobAnswer answer) {
        RunCommand.ChangeData received = pendingChange;
        pendingChange = null;
        pendingAddition = null;
        received.replyTo().tell(answer);
        return stash.unstashAll(this);
    }

    // ---- the data

    private Behavior<Message> onFolderPrepared(FolderPrepared prepared) {
        if (tasks.isCancellation(prepared.failure())) {
            start.onCancelled();
        }
        if (start.hasEnded()) {
            return this;
        }
        if (prepared.failure() != null) {
            return Futures.cause(prepared.failure()) instanceof ReferencePass.ScoresMissing missing
                    ? startReferencePass(missing.pairs())
                    : fail(prepared.failure());
        }
        start.onPrepared();
        spec = prepared.run().spec();
        firstArithmetic = prepared.run().arithmetic();
        storedRecord = prepared.storedRecord();
        report = prepared.run().report();
        inputChanges = prepared.run().inputChanges();
        quantizationWarning = prepared.run().quantization();
        ActorRef<RunFeeder.Report> reports = getContext().messageAdapter(RunFeeder.Report.class, FeederReport::new);
        feeder = getContext()
                .spawn(
                        ActorHealth.monitored(
                                "feeder",
                                RunFeeder.create(prepared.shards(), request.fence(), node.localFeedNode(), reports)),
                        "feeder",
                        ActorHealth.props());
        getContext().watch(feeder);
        return this;
    }

    private Behavior<Message> onFeederReport(FeederReport message) {
        RunFeeder.Report report = message.report();
        if (start.hasEnded()) {
            return this;
        }
        if (report instanceof RunFeeder.Ready ready) {
            start.onFeedMissing(false);
            buildDataState(ready);
        } else if (report instanceof RunFeeder.FailedOver moved) {
            feed.switchSource(moved.source());
            if (coordinator != null) {
                RunFeeder.Source source = moved.source();
                stopIfDamaged(
                        "the feed moved to " + source.node(),
                        shards -> shards.onFeedMoved(source.node(), source.repaired()));
                coordinator.tell(new RunCoordinator.FeedMoved(moved.source().reason()));
            }
        } else if (report instanceof RunFeeder.Damaged damaged) {
            if (!files.hasOpened()) {
                // a fork is still replaying, and compares each step with the ledger
                return onFeedFailed(damaged.damage().message());
            }
            stopIfDamaged(damaged.damage().message(), shards -> shards.recordDamage(damaged.node(), damaged.damage()));
        } else if (report instanceof RunFeeder.Waiting waits) {
            request.replyTo().tell(new RunUpdate.Waiting(waits.reason()));
            start.onFeedMissing(!waits.reason().isEmpty());
        } else if (report instanceof RunFeeder.Failed feedFailure) {
            return onFeedFailed(feedFailure.reason());
        } else if (pendingAddition != null && report instanceof RunFeeder.OfferAccepted offered) {
            getContext()
                    .pipeToSelf(Futures.supply(blockingExecutor, () -> validateShards(offered)), ShardsValidated::new);
        } else if (pendingAddition != null && report instanceof RunFeeder.OfferRejected rejection) {
            return rejectChange(new InvalidShard(rejection.reason()));
        }
        return this;
    }

    /** @param stateUpdate updates the shard state, and returns the reason to stop or an empty reason */
    private void stopIfDamaged(String description, RunFiles.ShardWork<Reason> stateUpdate) {
        ActorRef<RunCoordinator.Command> target = coordinator;
        var unused = files.withShards(stateUpdate)
                .exceptionally(error -> Reason.plain(description + "; " + ShardIntegrityTracker.FILE
                        + " cannot be written: " + Futures.message(Futures.cause(error))))
                .thenAccept(cause -> {
                    if (!cause.isEmpty()) {
                        target.tell(new RunCoordinator.ShardDamaged(cause));
                    }
                });
    }

    private void buildDataState(RunFeeder.Ready ready) {
        feed = new FailoverFeed(feeder, ready.source());
        ShardListing listing = ready.listing();
        CompletionStage<Opened> opened = tasks.start(new IdentifyRun(
                        run(), request.recipe(), spec, request.dir(), request.fence(), storedRecord, listing))
                .thenCompose(identity -> Futures.supply(
                                blockingExecutor,
                                () -> RunDataState.of(
                                        identity.spec(), request.dir(), storedRecord, listing, identity.digests()))
                        .thenCompose(data -> withReplay(identity, data)));
        getContext()
                .pipeToSelf(
                        opened,
                        (result, error) ->
                                error == null ? result : new Opened(null, null, null, OptionalDouble.empty(), error));
    }

    /** May be called on any thread. */
    private CompletionStage<Opened> withReplay(IdentifyRun.Identity identity, RunDataState data) {
        PlanForkReplay plan = new PlanForkReplay(
                request.job(), identity.spec(), request.dir(), data.recipeDigest(), request.confined(), newChapter);
        return Futures.supply(blockingExecutor, plan::isNeeded)
                .thenCompose(needed ->
                        needed ? tasks.start(plan) : CompletableFuture.completedFuture(List.<ReplayStage>of()))
                .thenCombine(
                        Futures.supply(blockingExecutor, () -> recordedHaltValidation(identity.spec())),
                        (replay, validation) -> new Opened(identity, data, replay, validation, null));
    }

    private OptionalDouble recordedHaltValidation(RunSpec.Training run) throws IOException {
        return request.contender() == null || !request.contender().competes()
                ? OptionalDouble.empty()
                : MetricsTail.validationOf(
                        request.dir().resolve("metrics.jsonl"),
                        request.contender().haltStep(run.train().steps()));
    }

    private Behavior<Message> onFeedFailed(String reason) {
        if (coordinator == null) {
            return fail(new InvalidShard(reason));
        }
        feed.failed(reason);
        return this;
    }

    private Addition validateShards(RunFeeder.OfferAccepted offered) throws IOException {
        return dataState.addition(
                offered.added(),
                offered.shards(),
                offered.packingInfo(),
                ChildTasks.of(getContext().getSystem()));
    }

    private Behavior<Message> fail(Throwable error) {
        if (failure != null) {
            return this;
        }
        failure = Futures.cause(error);
        getContext().getLog().debug("run {} cannot open its data", request.job(), failure);
        // Until the folder is prepared, it may belong to another run.
        if (spec != null) {
            new RunLog(request.dir(), node.clock())
                    .accept(new RunObservation.JobNotice(
                            run(), node.clock().instant(), "failed", "", Reason.plain(failure.getMessage())));
        }
        start.onFailed(String.valueOf(failure.getMessage()));
        return stash.unstashAll(this);
    }

    private Behavior<Message> onOpened(Opened opened) {
        if (tasks.isCancellation(opened.failure())) {
            start.onCancelled();
        }
        if (start.hasEnded()) {
            return this;
        }
        if (opened.failure() != null) {
            return fail(opened.failure());
        }
        spec = opened.identity().spec();
        dataState = opened.dataState();
        feed.dataState(dataState);
        RunId run = run();
        RunFolder folder =
                dataState.folder(run, request.dir(), opened.identity().recipe(), request.fence());
        RunAssignment assignment = assignment(spec, folder, dataState.validationSamples())
                .asContender(request.contender(), opened.haltValidation())
                .withNewChapter(newChapter)
                .withExcludesFaulty(excludesFaulty)
                .withPurpose(request.repair() ? RunAssignment.Purpose.REPAIR : RunAssignment.Purpose.TRAIN);
        Consumer<RunObservation> listeners =
                new RunLog(request.dir(), node.clock()).andThen(node.watcher()).andThen(mirror);
        files = new RunFiles(
                folder,
                dataState.shardSetup(feed.source().node(), feed.source().repaired()),
                node.clock(),
                System::nanoTime,
                listeners,
                RunFiles.LOCK_WAIT,
                node.copies().apply(request.dir()));
        if (spec.train().device() == TrainSpec.Device.CUDA) {
            files.recordLoadFrom(node.gpus());
        }
        inputChanges.forEach(change -> files.event(RunNotice.of(RunNotice.Type.INPUT_CHANGED, 0, "", -1, change)));
        ActorRef<Message> self = getContext().getSelf();
        ActorRef<RunUpdate> updates =
                mirror.startMirroring(files, getContext(), () -> self.tell(new Request(new RunCommand.Stop())));
        coordinator = getContext()
                .spawn(
                        ForkReplay.wrap(
                                coordinator(assignment, files, updates),
                                opened.replay(),
                                (stage, parent) -> replayCoordinator(stage, folder, listeners, parent),
                                spec.train().steps(),
                                request.replyTo()),
                        "coordinator",
                        ActorHealth.props());
        getContext()
                .spawn(
                        RunSinks.create(
                                request.job().value(),
                                request.dir(),
                                node.meters(),
                                node.clock(),
                                node.localFeedNode().name()),
                        "sinks",
                        DispatcherSelector.blocking());
        getContext().watch(coordinator);
        start.onCoordinator(command -> coordinator.tell(new RunCoordinator.SchedulerCommand(command)));
        RunFiles runFiles = files;
        getContext()
                .spawn(
                        Scrubber.create(
                                folder.checkpoints(),
                                TrainingSettings.scrubInterval(
                                        getContext().getSystem().settings().config()),
                                fault -> runFiles.event(RunNotice.of(
                                        RunNotice.Type.CHECKPOINT_FAILED, 0, "", fault.step(), fault.reason()))),
                        "scrubber",
                        DispatcherSelector.blocking());
        long checkRate = TrainingSettings.shardCheckRate(
                getContext().getSystem().settings().config());
        getContext().spawn(ShardScrubber.create(files, feeder, dataState.sampleBytes(), checkRate), "shard-scrubber");
        report.forEach(line -> files.event(RunNotice.of(
                line.isWarning() ? RunNotice.Type.WARNING : RunNotice.Type.EXAMPLES, 0, "", -1, line.sentence())));
        Stream.concat(opened.identity().warnings().stream(), dataState.notes().stream())
                .forEach(warning -> files.event(RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning)));
        Stream.of(SettingsRule.checkTemperature(spec, firstArithmetic), quantizationWarning)
                .filter(warning -> !warning.isEmpty())
                .forEach(warning -> files.event(RunNotice.of(RunNotice.Type.WARNING, 0, "", -1, warning)));
        List<String> teachers = Stream.concat(
                        Stream.of(spec.train()), opened.replay().stream().map(ReplayStage::train))
                .flatMap(train -> train.distill().stream())
                .map(DistillSpec::source)
                .toList();
        getContext()
                .spawn(
                        RunFilesHost.create(
                                run, folder.checkpoints(), assignment.setup().init(), teachers),
                        "files",
                        DispatcherSelector.blocking());
        return stash.unstashAll(this);
    }

    private RunAssignment assignment(RunSpec.Training runSpec, RunFolder folder, long validationSamples) {
        SaveSchedule saves =
                SaveSchedule.of(runSpec.checkpoint(), runSpec.train().steps());
        return RunAssignment.of(
                        run(),
                        runSpec,
                        folder.checkpoints().toString(),
                        RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                        step -> saves.decide(step).due(),
                        validationSamples,
                        request.workers(),
                        request.fence())
                .withLastGeneration(request.lastGeneration())
                .withInitialArithmetic(firstArithmetic);
    }

    private Behavior<RunCoordinator.Command> coordinator(
            RunAssignment assignment, RunFiles runFiles, ActorRef<RunUpdate> parent) {
        return ActorHealth.monitored(
                "run coordinator", RunCoordinator.create(assignment, runFiles, feed, parent, node.clock()));
    }

    /**
     * Creates a replay stage's coordinator. It runs in the {@link ForkReplay} actor, so it may read only fields that no
     * longer change.
     */
    private Behavior<RunCoordinator.Command> replayCoordinator(
            ReplayStage stage, RunFolder folder, Consumer<RunObservation> listeners, ActorRef<RunUpdate> parent) {
        RunFiles runFiles = new RunFiles(
                folder,
                dataState.shardSetup(feed.source().node(), feed.source().repaired()),
                node.clock(),
                System::nanoTime,
                listeners,
                RunFiles.LOCK_WAIT,
                node.copies().apply(request.dir()));
        runFiles.enableReplayOnly(stage.chapter());
        return coordinator(
                assignment(spec.withTraining(stage.train(), stage.objective()), folder, 0)
                        .forReplay(),
                runFiles,
                parent);
    }
}

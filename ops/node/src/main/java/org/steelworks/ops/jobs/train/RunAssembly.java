package org.steelworks.ops.jobs.train;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.steelworks.checkpoint.policy.SaveSchedule;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.id.RunId;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.run.RunCoordinator;
import org.steelworks.core.run.RunStart;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.run.curves.RunSinks;
import org.steelworks.ops.run.files.RunFiles;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.replay.ReplayStage;
import org.steelworks.ops.transfer.copy.RunFilesHost;

/**
 * Creates the files of an opened run, and starts its actors as children of the launcher: the coordinator, the metric
 * sinks, two scrubbers and the host of its files. It runs on the launcher's thread, except for
 * {@link #replayCoordinator}.
 */
final class RunAssembly {
    private final ActorContext<?> context;
    private final RunRequest request;
    private final TrainingLauncher.NodeServices node;
    private final JobMirror mirror;
    private final RunOpener.Opened opened;
    private final FailoverFeed feed;
    private final RunId run;
    private final RunFolder folder;
    private final RunAssignment assignment;
    private final Consumer<RunObservation> listeners;
    private final RunFiles files;

    RunAssembly(
            ActorContext<?> context,
            RunRequest request,
            TrainingLauncher.NodeServices node,
            JobMirror mirror,
            RunOpener.Opened opened,
            FailoverFeed feed) {
        this.context = context;
        this.request = request;
        this.node = node;
        this.mirror = mirror;
        this.opened = opened;
        this.feed = feed;
        this.run = new RunId(request.job().value());
        this.folder = opened.data().folder(run, request.dir(), opened.identity().recipe(), request.fence());
        this.assignment = assignment(opened.spec(), opened.data().validationSamples())
                .asContender(request.contender(), opened.haltValidation())
                .withNewChapter(opened.newChapter())
                .withExcludesFaulty(TrainingSettings.excludesFaulty(
                        context.getSystem().settings().config()))
                .withPurpose(request.repair() ? RunAssignment.Purpose.REPAIR : RunAssignment.Purpose.TRAIN);
        this.listeners =
                new RunLog(request.dir(), node.clock()).andThen(node.watcher()).andThen(mirror);
        this.files = newFiles();
    }

    /**
     * @param start passes the scheduler's commands to the coordinator
     * @param stopRun lets the mirror stop the run from any thread
     */
    ActiveRun start(RunStart start, Runnable stopRun) {
        if (opened.spec().train().device() == TrainSpec.Device.CUDA) {
            files.recordLoadFrom(node.gpus());
        }
        Consumer<ShardScrubber.Command> shardScrubber = startShardScrubber();
        opened.inputChanges().forEach(files::event);
        ActorRef<RunUpdate> updates = mirror.startMirroring(files, context, stopRun);
        ActorRef<RunCoordinator.Command> coordinator = context.spawn(
                ForkReplay.wrap(
                        coordinator(assignment, files, updates),
                        opened.replay(),
                        this::replayCoordinator,
                        opened.spec().train().steps(),
                        request.replyTo()),
                "coordinator",
                ActorHealth.props());
        context.spawn(
                RunSinks.create(
                        request.job().value(),
                        request.dir(),
                        node.meters(),
                        node.clock(),
                        node.localFeedNode().name()),
                "sinks",
                DispatcherSelector.blocking());
        context.watch(coordinator);
        start.onCoordinator(command -> coordinator.tell(new RunCoordinator.SchedulerCommand(command)));
        startCheckpointScrubber();
        opened.findings().forEach(files::event);
        startFilesHost();
        return new ActiveRun(opened.spec(), opened.data(), files, feed, coordinator, shardScrubber);
    }

    void closeFiles() {
        var _ = files.close();
    }

    private void startCheckpointScrubber() {
        context.spawn(
                Scrubber.create(
                        folder.checkpoints(),
                        TrainingSettings.scrubInterval(
                                context.getSystem().settings().config()),
                        fault -> files.event(
                                RunNotice.of(RunNotice.Type.CHECKPOINT_FAILED, 0, "", fault.step(), fault.reason()))),
                "scrubber",
                DispatcherSelector.blocking());
    }

    private Consumer<ShardScrubber.Command> startShardScrubber() {
        long checkRate =
                TrainingSettings.shardCheckRate(context.getSystem().settings().config());
        if (checkRate == 0) {
            return _ -> {};
        }
        ActorRef<ShardScrubber.Command> scrubber = context.spawn(
                ShardScrubber.create(files, feed.feeder(), opened.data().sampleBytes(), checkRate), "shard-scrubber");
        files.checkShardsAtEnd(() -> {
            CompletableFuture<Void> done = new CompletableFuture<>();
            scrubber.tell(new ShardScrubber.Finish(done));
            return done;
        });
        return scrubber::tell;
    }

    private void startFilesHost() {
        List<String> teachers = Stream.concat(
                        Stream.of(opened.spec().train()),
                        opened.replay().stream().map(ReplayStage::train))
                .flatMap(train -> train.distill().stream())
                .map(DistillSpec::source)
                .toList();
        context.spawn(
                RunFilesHost.create(
                        run, folder.checkpoints(), assignment.setup().init(), teachers),
                "files",
                DispatcherSelector.blocking());
    }

    /** Runs in the {@link ForkReplay} actor, so it must not use the context. */
    private Behavior<RunCoordinator.Command> replayCoordinator(ReplayStage stage, ActorRef<RunUpdate> parent) {
        RunFiles stageFiles = newFiles();
        stageFiles.enableReplayOnly(stage.chapter());
        RunSpec.Training stageSpec = opened.spec().withTraining(stage.train(), stage.objective());
        return coordinator(assignment(stageSpec, 0).forReplay(), stageFiles, parent);
    }

    private Behavior<RunCoordinator.Command> coordinator(
            RunAssignment assigned, RunFiles runFiles, ActorRef<RunUpdate> parent) {
        return ActorHealth.monitored(
                "run coordinator", RunCoordinator.create(assigned, runFiles, feed, parent, node.clock()));
    }

    private RunFiles newFiles() {
        return new RunFiles(
                folder,
                opened.data().shardSetup(feed.source().node(), feed.source().repaired()),
                node.clock(),
                System::nanoTime,
                listeners,
                RunFiles.LOCK_WAIT,
                node.copies().apply(request.dir()));
    }

    private RunAssignment assignment(RunSpec.Training spec, long validationSamples) {
        SaveSchedule saves = SaveSchedule.of(spec.checkpoint(), spec.train().steps());
        return RunAssignment.of(
                        run,
                        spec,
                        folder.checkpoints().toString(),
                        RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                        step -> saves.decide(step).due(),
                        validationSamples,
                        request.workers(),
                        request.fence())
                .withLastGeneration(request.lastGeneration())
                .withInitialArithmetic(opened.prepared().arithmetic());
    }
}

package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Clock;
import java.util.Base64;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.ProcessPool.RemoteProcess;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.finetune.ReferencePass;
import org.steelworks.ops.run.finetune.ReferenceScorer;
import org.steelworks.ops.run.finetune.ScoreFile;
import org.steelworks.ops.transfer.copy.RunFilesHost;

/**
 * Precomputes the reference model's log-probabilities for the preference pairs of a DPO run, in processes on the GPU
 * nodes. Each pair gets its own forward pass, and all processes have the same weights and fingerprint. The results
 * therefore do not depend on which process computes them.
 */
public final class DpoReferenceJob extends ProcessPoolJob {
    private static final String TASK = "pairs";

    private final ReferencePass.Pairs pairs;
    private final CompletableFuture<ReferencePass.Scored> result;
    private final int pairBytes;
    private final ScoreFile scores;
    /** The Base64-encoded tokens of the slice assigned to each process. */
    private final Map<String, String> tokensByProcess = new HashMap<>();

    // null until the first process is ready
    private Digest128 scoreCacheKey;
    private SampleTracker tracker;

    /** Starts the pass, and reports its progress as the reason why the run waits. The actor takes the run's {@link RunCommand.Slots}. Stopping it cancels {@code result}. */
    public static Behavior<Object> launch(
            RunRequest run,
            ReferencePass.Pairs pairs,
            Consumer<RunObservation> watcher,
            Clock clock,
            CompletableFuture<ReferencePass.Scored> result) {
        return Behaviors.setup(context -> {
            Behavior<RunCommand> job = ProcessPoolJob.launch(
                    run.withReplyTo(context.getSelf().narrow()),
                    watcher,
                    clock,
                    setup -> new DpoReferenceJob(setup, pairs, result));
            ActorRef<RunCommand> pass = context.spawn(job, "job", DispatcherSelector.blocking());
            context.watchWith(
                    pass,
                    new RunUpdate.Failed(0, "the reference pass crashed: see the node's log, then resume the run"));
            return Behaviors.receive(Object.class)
                    .onMessage(RunCommand.Slots.class, slots -> {
                        pass.tell(slots);
                        return Behaviors.same();
                    })
                    .onMessage(RunUpdate.class, update -> relay(update, run.replyTo(), result))
                    .onSignal(PostStop.class, stopped -> {
                        result.cancel(false);
                        return Behaviors.same();
                    })
                    .build();
        });
    }

    private static Behavior<Object> relay(
            RunUpdate update, ActorRef<RunUpdate> scheduler, CompletableFuture<?> result) {
        if (update instanceof RunUpdate.UnitProgress progress) {
            scheduler.tell(
                    new RunUpdate.Waiting(ReasonCode.SCORING_PAIRS.of(progress.unitsDone(), progress.unitsTotal())));
        } else if (update instanceof RunUpdate.Waiting || update instanceof RunUpdate.Unfit) {
            scheduler.tell(update);
        } else {
            scheduler.tell(new RunUpdate.Waiting(Reason.NONE));
            if (update instanceof RunUpdate.Failed failed) {
                result.completeExceptionally(new IOException(failed.reason()));
            }
            return Behaviors.stopped();
        }
        return Behaviors.same();
    }

    private DpoReferenceJob(Setup setup, ReferencePass.Pairs pairs, CompletableFuture<ReferencePass.Scored> result)
            throws IOException {
        super(setup, "scorer");
        this.pairs = pairs;
        this.result = result;
        this.pairBytes = Math.toIntExact(Files.size(pairs.file()) / pairs.count());
        this.scores = new ScoreFile(pairs.scores());
        // a new name for each pass, so that no node uses its copy of an earlier model
        RunId source = new RunId("reference-" + UUID.randomUUID());
        String model = pairs.model().toString();
        getContext()
                .spawn(
                        RunFilesHost.create(source, pairs.file().getParent(), model),
                        "files",
                        DispatcherSelector.blocking());
        startPool(new ReferenceWork(
                source.value(),
                model,
                ReferenceScorer.Settings.of(request.recipe().training(), request.dir(), request.arithmetic()),
                pairBytes)::serialize);
        subscribeToHosts();
    }

    @Override
    int maxProcesses() {
        return Math.max(1, request.workers());
    }

    @Override
    void onReady(RemoteProcess process, String metadata) throws IOException {
        Digest128 processKey =
                Digest128.combine(List.of(pairs.digest(), Digest128.of(StandardCharsets.UTF_8.encode(metadata))));
        if (scoreCacheKey == null) {
            scoreCacheKey = processKey;
            BitSet cachedPairs = new BitSet();
            for (int pair = 0; pair < Math.toIntExact(pairs.count()); pair++) {
                cachedPairs.set(pair, scores.get(pair, scoreCacheKey).isPresent());
            }
            tracker = new SampleTracker(
                    Map.of(TASK, pairs.count()),
                    Map.of(),
                    maxProcesses(),
                    (task, pair) -> cachedPairs.get(pair.intValue()));
        }
        if (scoreCacheKey.equals(processKey)) {
            onProcessJoined(process, ReasonCode.SCORING_PAIRS.of(done(), pairs.count()));
            endIfDone();
        } else {
            rejectProcess(
                    process,
                    "the node's fingerprint or reference model differs from that of the scores so far;"
                            + " to start again with it, stop and resume the run");
        }
    }

    @Override
    void onAnswered(RemoteProcess process, EvalProtocol.Answered answer) throws IOException {
        if (tracker.recordAnswer(process.name(), answer.sample()).isPresent()) {
            scores.put(answer.sample(), scoreCacheKey, ReferenceWork.scores(answer.line()));
            resetLossCount();
            assignWork(process);
            endIfDone();
        }
    }

    private void endIfDone() {
        if (done() == pairs.count()) {
            end(new RunUpdate.Finished(done()));
        }
    }

    @Override
    void onEnd(RunUpdate update, boolean suspended) {
        if (update instanceof RunUpdate.Finished) {
            result.complete(new ReferencePass.Scored(pairs, scoreCacheKey));
        }
    }

    @Override
    void assignWork(RemoteProcess process) {
        tracker.assign(process.name())
                .ifPresent(slice -> failOnIoError(() -> {
                    tokensByProcess.put(process.name(), read(slice));
                    assign(process, outstanding(process).orElseThrow());
                }));
    }

    private String read(SampleTracker.Slice slice) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate((int) (slice.to() - slice.from()) * pairBytes);
        try (FileChannel file = FileChannel.open(pairs.file())) {
            if (!Disk.read(file, bytes, slice.from() * pairBytes)) {
                throw new IOException(pairs.file() + " is incomplete");
            }
        }
        return Base64.getEncoder().encodeToString(bytes.array());
    }

    @Override
    Optional<SampleTracker.Slice> outstanding(RemoteProcess process) {
        return Optional.ofNullable(tokensByProcess.get(process.name()))
                .flatMap(text -> tracker.outstanding(process.name())
                        .map(slice -> new SampleTracker.Slice(text, slice.from(), slice.to())));
    }

    @Override
    int unassignedCount() {
        return tracker == null ? maxProcesses() : tracker.unassigned();
    }

    @Override
    void lost(RemoteProcess process) {
        if (tokensByProcess.remove(process.name()) != null) {
            tracker.requeue(process.name());
        }
    }

    /**
     * Fails only if no node has loaded the model yet. Afterwards the pass waits for a usable node, as a run waits for
     * workers.
     */
    @Override
    void onNoUsableNode(String reason) {
        if (tracker == null) {
            fail("no node can score the DPO reference model: " + reason);
        }
    }

    @Override
    long done() {
        return tracker == null ? 0 : tracker.done();
    }

    @Override
    void reportProgress() {
        if (tracker != null) {
            reportProgress(
                    done(),
                    pairs.count(),
                    ReasonCode.SCORING_PAIRS.of(done(), pairs.count()).english());
        }
    }

    @Override
    Reason noCapacityReason() {
        return refusals().stream()
                .sorted()
                .findFirst()
                .map(reason -> ReasonCode.SCORING_WAITS.of().withDetail(Reason.plain(reason)))
                .orElse(ReasonCode.SCORING_WAITS.of());
    }

    @Override
    void close() throws IOException {
        scores.close();
    }
}

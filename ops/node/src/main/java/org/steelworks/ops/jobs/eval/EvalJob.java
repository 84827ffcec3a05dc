package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.eval.journal.SampleJournal;
import org.steelworks.ops.jobs.eval.EvalProtocol.Answered;
import org.steelworks.ops.jobs.eval.ProcessPool.RemoteProcess;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.scores.EvalTrust;
import org.steelworks.ops.run.scores.NextCheckpoint;

/**
 * A job of kind {@code eval}. Distributes samples to processes across the cluster, and journals each result as it
 * arrives. States: evaluating → writing results → ended.
 *
 * <p>Results do not depend on which process evaluates a sample. A relaunched job skips the samples in its journal. To
 * score all checkpoints of a run, the job repeats this cycle for each, and waits for new ones while the run trains.
 *
 * <p>Blocks on the journal, so spawn it on the blocking dispatcher.
 */
public final class EvalJob extends ProcessPoolJob {
    private static final long CHECKPOINT_POLL_NS = Duration.ofSeconds(2).toNanos();

    private record OutputLine(String line) implements Message {}

    private record Exited(String exitReason) implements Message {}

    private final EvalTargets targets;
    /** Null while waiting for the next checkpoint. */
    private EvalFolder folder;

    private EvalMetadata metadata;
    private SampleTracker tracker;
    private SampleJournal journal;
    private EvalProcess resultsWriter;
    private String resultsRecipe = "";
    private String resultsPath = "";
    private String failure = "";
    /** The number of samples scored for earlier checkpoints. */
    private long earlierSamples;

    private long lastPollNs;

    /**
     * Starts the job.
     *
     * @param eventListener receives the job's events
     */
    public static Behavior<RunCommand> launch(RunRequest request, Consumer<RunObservation> eventListener, Clock clock) {
        return Behaviors.setup(context -> {
            try {
                return EvalFolder.checkpointSearch(request)
                        .map(task -> PreparedJob.launch(
                                request, task, checkpoint -> scoring(request, checkpoint, eventListener, clock)))
                        .orElseGet(() -> scoring(request, null, eventListener, clock));
            } catch (IOException | RecipeException e) {
                request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(e)));
                return Behaviors.empty();
            }
        });
    }

    /** @param checkpoint the checkpoint that was just chosen, or null */
    private static Behavior<RunCommand> scoring(
            RunRequest request, Path checkpoint, Consumer<RunObservation> eventListener, Clock clock) {
        return ProcessPoolJob.launch(request, eventListener, clock, setup -> {
            if (checkpoint != null) {
                EvalFolder.open(request, checkpoint);
            }
            EvalTargets targets = EvalTargets.of(request, clock);
            return new EvalJob(setup, targets, targets.next());
        });
    }

    private EvalJob(Setup setup, EvalTargets targets, NextCheckpoint first) {
        super(setup, "evaluator");
        this.targets = targets;
        String model = request.recipe().evaluation().model();
        Reason startReason =
                targets.isSeries() ? ReasonCode.EVAL_STARTS_ALL.of(model) : ReasonCode.EVAL_STARTS.of(targets.name());
        emit("started", "", request.resume() ? ReasonCode.WORK_RESUMES.of() : startReason);
        subscribeToHosts();
        failOnIoError(() -> advance(first));
    }

    /** Starts scoring the next checkpoint, waits for one, or ends the job. */
    private void advance(NextCheckpoint next) throws IOException {
        metadata = null;
        tracker = null;
        journal = null;
        resultsWriter = null;
        resultsPath = "";
        if (next instanceof NextCheckpoint.End end) {
            emit("ended", "", ReasonCode.EVAL_ALL_DONE.of(end.reason()));
            end(new RunUpdate.Finished(earlierSamples));
            return;
        }
        if (next instanceof NextCheckpoint.Wait) {
            if (folder != null || lastPollNs == 0) {
                reportWaiting(Reason.NONE);

                request.replyTo()
                        .tell(new RunUpdate.UnitProgress(
                                earlierSamples, earlierSamples, null, ReasonCode.EVAL_UP_TO_DATE.of()));
            }
            folder = null;
            clearPool();
            lastPollNs = System.nanoTime();
            return;
        }
        folder = targets.folder();
        Optional<EvalMetadata> recorded = folder.metadata();
        startPool(folder::recipe);
        if (recorded.isPresent()) {
            begin(recorded.get(), folder.isPublished(recorded.get()));
        }
    }

    @Override
    ReceiveBuilder<Message> messages() {
        return super.messages().onMessage(OutputLine.class, this::onOutputLine).onMessage(Exited.class, this::onExited);
    }

    @Override
    boolean isClosing() {
        return resultsWriter != null;
    }

    @Override
    Reason noCapacityReason() {
        return ReasonCode.EVAL_WAITS.of();
    }

    @Override
    void onIdle() {
        if (System.nanoTime() - lastPollNs >= CHECKPOINT_POLL_NS) {
            failOnIoError(() -> advance(targets.next()));
        }
    }

    // ---- evaluating

    /**
     * Sets up the journal and tracker from the metadata that the first process reported, possibly before a relaunch.
     *
     * @param published whether an earlier launch has written the results. Without stored metadata, they may be those of
     *     another checkpoint
     */
    private void begin(EvalMetadata first, boolean published) throws IOException {
        metadata = first;
        request.replyTo().tell(new RunUpdate.KindFound(DeviceKind.of(first.device())));
        if (published) {
            finish();
            return;
        }
        journal = SampleJournal.openForAppend(folder.results(), first.identity());
        int workers = request.recipe().spec().cluster().maxWorkers();
        tracker = new SampleTracker(first.samples(), first.batches(), workers, journal::containedAtOpen);
        writeResultsIfComplete();
    }

    @Override
    void onReady(RemoteProcess process, String text) throws IOException {
        EvalMetadata reported = EvalMetadata.read(text);
        if (metadata == null) {
            folder.saveMetadata(reported);
            begin(reported, false);
        }
        Optional<String> difference = metadata.difference(reported);
        if (difference.isPresent()) {
            rejectProcess(process, difference.get());
            return;
        }
        onProcessJoined(process, ReasonCode.EVALUATOR_READY.of());
    }

    @Override
    void onAnswered(RemoteProcess process, Answered answer) throws IOException {
        Optional<String> task =
                tracker == null ? Optional.empty() : tracker.recordAnswer(process.name(), answer.sample());
        if (task.isEmpty()) {
            return;
        }
        journal.add(task.get(), sample(answer.line()));
        resetLossCount();
        assignWork(process);
        writeResultsIfComplete();
    }

    private static ObjectNode sample(String line) throws IOException {
        try {
            JsonNode sample = JSON.readTree(line);
            return (ObjectNode) sample;
        } catch (JsonProcessingException | ClassCastException e) {
            throw new IOException("an answer is not a JSON object: " + line, e);
        }
    }

    @Override
    void assignWork(RemoteProcess process) {
        tracker.assign(process.name()).ifPresent(slice -> assign(process, slice));
    }

    @Override
    Optional<SampleTracker.Slice> outstanding(RemoteProcess process) {
        return tracker == null ? Optional.empty() : tracker.outstanding(process.name());
    }

    @Override
    int unassignedCount() {
        return tracker == null ? 1 : tracker.unassigned();
    }

    @Override
    void lost(RemoteProcess process) {
        if (tracker != null) {
            tracker.requeue(process.name());
        }
    }

    @Override
    void reportProgress() {
        if (tracker != null) {
            reportProgress(
                    done(), earlierSamples + tracker.total(), tracker.done() + " of " + tracker.total() + " questions");
        }
    }

    // ---- writing results

    private void writeResultsIfComplete() throws IOException {
        if (tracker.done() < tracker.total()) {
            return;
        }
        reportProgress();
        reportWaiting(Reason.NONE);
        journal.close();
        stopProcesses();
        writeResults();
    }

    private void writeResults() throws IOException {
        ActorRef<Message> self = getContext().getSelf();
        failure = "";
        resultsRecipe = folder.recipe();
        resultsWriter = EvalProcess.start(
                new EvalMain.Begin(resultsRecipe, folder.results().toString(), folder.startedMs()),
                0,
                request.confined(),
                request.dir().resolve("evaluation.log"),
                EvalProcess.SILENCE_LIMIT,
                line -> self.tell(new OutputLine(line)),
                exitReason -> self.tell(new Exited(exitReason)));
    }

    private Behavior<Message> onOutputLine(OutputLine output) {
        if (output.line().startsWith(EvalMain.RESULTS_PREFIX)) {
            resultsPath = output.line().substring(EvalMain.RESULTS_PREFIX.length());
        } else if (output.line().startsWith(EvalMain.FAILURE_PREFIX)) {
            failure = output.line().substring(EvalMain.FAILURE_PREFIX.length());
        }
        return this;
    }

    private Behavior<Message> onExited(Exited exited) {
        if (ended()) {
            return this;
        }
        if (!resultsPath.isEmpty()) {
            failOnIoError(this::finish);
        } else if (!failure.isEmpty() && resultsRecipe.equals(folder.recipe())) {
            onNoUsableNode(failure);
        } else if (countLoss().isFinal()) {
            fail("the results cannot be written: " + exited.exitReason());
        } else {
            failOnIoError(this::writeResults);
        }
        return this;
    }

    private void finish() throws IOException {
        String scores = EvalScores.read(request.dir()).entrySet().stream()
                .limit(3)
                .map(task -> task.getKey() + " " + metrics(task.getValue()))
                .collect(Collectors.joining("; "));
        Optional<String> doubt =
                EvalTrust.storedWarning(EvalScores.file(request.dir()).stream().toList());
        if (doubt.isPresent()) {
            // The event's type replaces the prefix for consoles.
            emit("warning", "", doubt.get().replaceFirst("^warning: ", ""));
            scores += "; " + doubt.get();
        }
        earlierSamples +=
                metadata.samples().values().stream().mapToLong(Long::longValue).sum();
        targets.done();
        if (targets.isSeries()) {
            emit("scored", "", targets.name() + ": " + scores);
            advance(targets.next());
        } else {
            emit("ended", "", scores);
            end(new RunUpdate.Finished(earlierSamples));
        }
    }

    /** Skips a damaged or deleted checkpoint, so that later ones are still scored. Otherwise fails the job. */
    @Override
    void onNoUsableNode(String reason) {
        failOnIoError(() -> {
            Optional<String> skipReason = targets.skipReason();
            if (skipReason.isEmpty()) {
                fail(reason);
                return;
            }
            emit("passed_over", "", skipReason.get());
            if (journal != null) {
                journal.close();
            }
            targets.done();
            advance(targets.next());
        });
    }

    private static String metrics(Map<String, Double> metrics) {
        return metrics.entrySet().stream()
                .map(metric -> String.format(Locale.ROOT, "%s %.4f", metric.getKey(), metric.getValue()))
                .collect(Collectors.joining(", "));
    }

    // ---- shutdown

    @Override
    long done() {
        return earlierSamples + (tracker == null ? 0 : tracker.done());
    }

    @Override
    void onEnd(RunUpdate result, boolean suspended) {
        if (resultsWriter != null) {
            resultsWriter.kill();
        }
    }

    @Override
    void close() throws IOException {
        if (resultsWriter != null) {
            resultsWriter.kill();
        }
        if (journal != null) {
            journal.close();
        }
    }
}

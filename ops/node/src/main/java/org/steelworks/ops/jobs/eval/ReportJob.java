package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.ProcessPool.RemoteProcess;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.recipe.ReportSettings;
import org.steelworks.ops.run.report.BestStep;
import org.steelworks.ops.run.report.Comparison;
import org.steelworks.ops.run.report.ReportTask;
import org.steelworks.ops.run.report.RunReport;

/**
 * Computes the report of a run that has trained its last step, in a process on a node with workers. If those nodes
 * cannot read the run's files, a child process of this node computes it. A failure is stored as the report.
 */
final class ReportJob extends ProcessPoolJob {
    private static final String EVENT_PREFIX = "report";
    private static final SampleTracker.Slice WHOLE = new SampleTracker.Slice("report", 0, 1);

    /** How long other nodes are tried after a refusal. They may all be busy with other jobs. */
    private static final long PATIENCE_NS = Duration.ofSeconds(30).toNanos();

    private record Computed(String report, Throwable failure) implements Message {}

    private final TreeMap<Long, String> pieces = new TreeMap<>();
    /** The process that computes, or null. */
    private RemoteProcess assigned;
    /** Null unless this node computes. */
    private JobTasks tasks;

    private long unrefusedNs = System.nanoTime();

    static Behavior<RunCommand> launch(
            RunRequest request, long lastStep, Consumer<RunObservation> watcher, Clock clock) {
        return ProcessPoolJob.launch(request, watcher, clock, setup -> new ReportJob(setup, lastStep));
    }

    private ReportJob(Setup setup, long lastStep) throws IOException {
        super(setup, EVENT_PREFIX);
        // An earlier attempt failed, or compared steps that have been computed again.
        Files.deleteIfExists(request.dir().resolve(RunReport.FILE));
        int threads = request.recipe().spec().cluster().threadsPerWorker();
        startPool(
                new ReportWork(task(true), threads, lastStep, ReportWork.identity(request.dir(), lastStep))::serialize);
        subscribeToHosts();
    }

    private ReportTask task(boolean hasDevice) {
        return new ReportTask(
                request.job().value(),
                request.recipe().resolvedYaml(),
                request.dir().toString(),
                request.confined(),
                hasDevice);
    }

    /** The run's own end must stay its last {@code ended}, {@code stopped} or {@code failed}. */
    @Override
    String eventType(String type) {
        return type.startsWith(EVENT_PREFIX) ? type : EVENT_PREFIX + "_" + type;
    }

    @Override
    ReceiveBuilder<Message> messages() {
        return super.messages().onMessage(Computed.class, this::onComputed);
    }

    @Override
    void onReady(RemoteProcess process, String metadata) {
        onProcessJoined(process, ReasonCode.REPORTING.of());
    }

    @Override
    void assignWork(RemoteProcess process) {
        if (assigned == null) {
            assigned = process;
            assign(process, WHOLE);
        }
    }

    @Override
    void onAnswered(RemoteProcess process, EvalProtocol.Answered answer) throws IOException {
        pieces.put(answer.sample(), answer.line());
        Optional<String> report = ReportWork.join(List.copyOf(pieces.values()));
        if (report.isPresent()) {
            finish(report.get());
        }
    }

    @Override
    Optional<SampleTracker.Slice> outstanding(RemoteProcess process) {
        return process.equals(assigned) ? Optional.of(WHOLE) : Optional.empty();
    }

    @Override
    int unassignedCount() {
        return assigned == null ? 1 : 0;
    }

    @Override
    void lost(RemoteProcess process) {
        if (process.equals(assigned)) {
            assigned = null;
            pieces.clear();
        }
    }

    @Override
    void reportProgress() {
        if (isClosing() || assigned != null || refusals().isEmpty()) {
            unrefusedNs = System.nanoTime();
        } else if (System.nanoTime() - unrefusedNs > PATIENCE_NS) {
            computeHere();
        }
    }

    @Override
    void onNoUsableNode(String reason) {
        computeHere();
    }

    private void computeHere() {
        stopProcesses();
        emit("moved", "", ReasonCode.REPORT_ON_CONTROL.of());
        reportWaiting(Reason.NONE);
        request.replyTo().tell(new RunUpdate.Released());
        tasks = new JobTasks(getContext().getSystem(), request);
        getContext().pipeToSelf(tasks.start(task(false)), Computed::new);
    }

    @Override
    boolean isClosing() {
        return tasks != null;
    }

    private Behavior<Message> onComputed(Computed computed) {
        if (computed.failure() != null) {
            fail(Futures.message(Futures.cause(computed.failure())));
        } else if (!ended()) {
            failOnIoError(() -> finish(computed.report()));
        }
        return this;
    }

    private void finish(String json) throws IOException {
        RunReport report = RunReport.parse(JSON.readTree(json));
        Comparison comparison = report.comparison();
        if (ReportSettings.of(request.recipe()).prunes()) {
            BestStep.deleteOtherCheckpoints(
                    request.dir(), request.recipe().training(), comparison.step(), comparison.steps());
        }
        report.write(request.dir());
        emit("ended", "", ReasonCode.REPORT_DONE.of(comparison.step()));
        end(new RunUpdate.Finished(0));
    }

    @Override
    void onEnd(RunUpdate result, boolean suspended) {
        if (result instanceof RunUpdate.Failed failed) {
            try {
                new RunReport(null, failed.reason()).write(request.dir());
            } catch (IOException e) {
                getContext()
                        .getLog()
                        .warn("the failure of job {}'s report cannot be stored: {}", request.job(), e.toString());
            }
        }
    }

    @Override
    long done() {
        return 0;
    }

    @Override
    Reason noCapacityReason() {
        return ReasonCode.REPORT_WAITS.of();
    }

    @Override
    void close() {
        if (tasks != null) {
            tasks.cancel();
        }
    }
}

package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import java.io.IOException;
import java.time.Clock;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Answered;
import org.steelworks.ops.jobs.eval.ProcessPool.RemoteProcess;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.replay.ReplayPlan.Part;
import org.steelworks.ops.run.replay.VerifiedPart;
import org.steelworks.ops.run.replay.VerifyTracker;

/**
 * A job of kind {@code verify}. Processes across the cluster recompute parts of a run and compare each step with the
 * ledger. The job fails if a step differs. Each part starts from its own checkpoint, so losing a process loses only its
 * part. A relaunched job keeps the verified parts.
 */
public final class VerifyJob extends ProcessPoolJob {
    /** The task name used in work requests. */
    private static final String STEPS = "steps";

    private final VerifyFolder folder;
    private final VerifyTracker tracker;
    /** The fingerprint of each process, by process name. */
    private final Map<String, Fingerprint> fingerprints = new HashMap<>();
    /** The refusal reasons that are fingerprint mismatches rather than faults. */
    private final Set<String> fingerprintMismatches = new HashSet<>();

    /**
     * Starts the job.
     *
     * @param watcher receives the job's events
     */
    public static Behavior<RunCommand> launch(RunRequest request, Consumer<RunObservation> watcher, Clock clock) {
        PlanVerification task = new PlanVerification(request.job(), request.recipe(), request.dir());
        return PreparedJob.launch(
                request,
                task,
                planned -> ProcessPoolJob.launch(request, watcher, clock, setup -> {
                    VerifyFolder folder = planned.folder();
                    folder.writeRecipes(request.recipe());
                    return new VerifyJob(setup, folder, new VerifyTracker(planned.parts(), folder.storedVerdicts()));
                }));
    }

    private VerifyJob(Setup setup, VerifyFolder folder, VerifyTracker tracker) {
        super(setup, "verifier");
        this.folder = folder;
        this.tracker = tracker;
        String steps = "steps " + folder.spec().from() + " to " + folder.spec().to() + " of "
                + folder.spec().run();
        emit(
                "started",
                "",
                "verifies " + steps + " in " + (tracker.waiting() == 1 ? "1 part" : tracker.waiting() + " parts"));
        startPool(folder::recipe);
        subscribeToHosts();
        failOnIoError(this::finishIfDecided);
    }

    @Override
    void onReady(RemoteProcess process, String metadata) throws IOException {
        EvalMetadata reported = EvalMetadata.read(metadata);
        if (!reported.identity().equals(folder.identity())) {
            rejectProcess(
                    process,
                    "ledger.jsonl or recipe.resolved.yaml in " + folder.spec().run()
                            + " differs between that node and the control node: both must see the same folder");
            return;
        }
        fingerprints.put(process.name(), new Fingerprint(reported.device()));
        if (!rejectIfIncompatible(process)) {
            onProcessJoined(process, ReasonCode.EVALUATOR_READY.of());
        }
    }

    /** Rejects a process whose fingerprint matches none of the remaining parts, and returns whether it did. */
    private boolean rejectIfIncompatible(RemoteProcess process) {
        Optional<String> mismatch = tracker.incompatibility(fingerprints.get(process.name()));
        mismatch.ifPresent(reason -> {
            fingerprintMismatches.add(reason);
            rejectProcess(process, reason);
        });
        return mismatch.isPresent();
    }

    @Override
    void onAnswered(RemoteProcess process, Answered answer) throws IOException {
        Optional<Part> part = tracker.assignedPart(process.name());
        if (part.isEmpty()) {
            return;
        }
        if (answer.sample() == part.get().from()) {
            tracker.computed(process.name(), Long.parseLong(answer.line()));
            return;
        }
        VerifiedPart verdict = JSON.readValue(answer.line(), VerifiedPart.class);
        if (tracker.verified(process.name(), verdict)) {
            folder.saveVerdicts(tracker.verdicts());
            resetLossCount();
            emit(verdict.difference() == null ? "verified" : "step_differs", process.node(), verdict.summary());
            assignWork(process);
            finishIfDecided();
        }
    }

    @Override
    void assignWork(RemoteProcess process) {
        tracker.assign(process.name(), fingerprints.get(process.name()))
                .ifPresent(part -> assign(process, slice(part)));
        if (tracker.assignedPart(process.name()).isEmpty()) {
            rejectIfIncompatible(process);
        }
    }

    @Override
    Optional<SampleTracker.Slice> outstanding(RemoteProcess process) {
        return tracker.assignedPart(process.name()).map(VerifyJob::slice);
    }

    private static SampleTracker.Slice slice(Part part) {
        return new SampleTracker.Slice(STEPS, part.from(), part.to() + 1);
    }

    @Override
    boolean wants(DeviceKind slot) {
        return tracker.hasWorkFor(slot);
    }

    @Override
    int unassignedCount() {
        return tracker.waiting();
    }

    @Override
    void lost(RemoteProcess process) {
        tracker.onProcessLost(process.name());
        fingerprints.remove(process.name());
    }

    @Override
    void onNoUsableNode(String reason) {
        if (!tracker.anyReplayed()) {
            fail(ReasonCode.VERIFY_IMPOSSIBLE.of(folder.spec().run(), reason));
        } else if (fingerprintMismatches.containsAll(refusals())) {
            tracker.skipUnmatchedChapters(reason);
            failOnIoError(() -> {
                folder.saveVerdicts(tracker.verdicts());
                finishIfDecided();
            });
        }
    }

    private void finishIfDecided() {
        if (ended() || !tracker.isComplete()) {
            return;
        }
        reportProgress();
        Optional<VerifiedPart> difference = tracker.firstDifference();
        if (difference.isPresent()) {
            fail(difference.get().summary());
        } else if (!tracker.anyReplayed()) {
            fail("none of these steps could be recomputed: "
                    + tracker.verdicts().get(0).notes());
        } else {
            emit("ended", "", "all steps that could be recomputed match the ledger");
            end(new RunUpdate.Finished(done()));
        }
    }

    @Override
    long done() {
        return tracker.completedSteps();
    }

    @Override
    void reportProgress() {
        reportProgress(done(), tracker.totalSteps(), done() + " of " + tracker.totalSteps() + " steps");
    }

    @Override
    Reason noCapacityReason() {
        return ReasonCode.VERIFY_WAITS.of();
    }

    @Override
    void onEnd(RunUpdate result, boolean suspended) {
        if (!suspended) {
            try {
                folder.release();
            } catch (IOException e) {
                getContext()
                        .getLog()
                        .warn("checkpoints that job {} held could not be released: {}", request.job(), e.toString());
            }
        }
    }
}

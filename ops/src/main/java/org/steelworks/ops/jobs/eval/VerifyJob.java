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
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Answered;
import org.steelworks.ops.jobs.eval.ProcessPool.One;
import org.steelworks.ops.run.files.RunNews;
import org.steelworks.ops.run.replay.ReplayPlan.Part;
import org.steelworks.ops.run.replay.VerifiedPart;
import org.steelworks.ops.run.replay.VerifyTracker;

/**
 * A job of kind {@code verify}. Processes across the cluster recompute parts of a run and compare each step with the
 * ledger. The job fails if a step differs. Each part starts from its own checkpoint, so losing a process loses only its
 * part. A relaunched job keeps the verified parts.
 */
public final class VerifyJob extends ProcessPoolJob {
    /** The task name in orders. */
    private static final String STEPS = "steps";

    private final VerifyFolder folder;
    private final VerifyTracker book;
    /** The fingerprint of each process, by process name. */
    private final Map<String, Fingerprint> machines = new HashMap<>();
    /** The refusal reasons that are fingerprint mismatches rather than faults. */
    private final Set<String> otherBits = new HashSet<>();

    /**
     * Starts the job.
     *
     * @param watcher receives the job's events
     */
    public static Behavior<RunCommand> launch(RunRequest request, Consumer<RunNews> watcher, Clock clock) {
        PlanVerification task = new PlanVerification(request.job(), request.recipe(), request.dir());
        return PreparedJob.launch(
                request,
                task,
                planned -> ProcessPoolJob.launch(request, watcher, clock, beginning -> {
                    VerifyFolder folder = planned.folder();
                    folder.record(request.recipe());
                    return new VerifyJob(beginning, folder, new VerifyTracker(planned.parts(), folder.verified()));
                }));
    }

    private VerifyJob(Beginning beginning, VerifyFolder folder, VerifyTracker book) {
        super(beginning, "verifier");
        this.folder = folder;
        this.book = book;
        String steps = "steps " + folder.spec().from() + " to " + folder.spec().to() + " of "
                + folder.spec().run();
        say("started", "", "verifies " + steps + " in " + (book.waiting() == 1 ? "1 part" : book.waiting() + " parts"));
        hire(folder::recipe);
        findHosts();
        guarded(this::lookAtEnd);
    }

    @Override
    void onReady(One one, String about) throws IOException {
        EvalAbout theirs = EvalAbout.read(about);
        if (!theirs.identity().equals(folder.identity())) {
            refused(
                    one,
                    "ledger.jsonl or recipe.resolved.yaml in " + folder.spec().run()
                            + " differs between that node and the control node: both must see the same folder");
            return;
        }
        machines.put(one.name(), new Fingerprint(theirs.device()));
        if (!leftOut(one)) {
            joined(one, ReasonCode.EVALUATOR_READY.of());
        }
    }

    /** Rejects a process whose fingerprint matches none of the remaining parts, and returns whether it did. */
    private boolean leftOut(One one) {
        Optional<String> why = book.useless(machines.get(one.name()));
        why.ifPresent(reason -> {
            otherBits.add(reason);
            refused(one, reason);
        });
        return why.isPresent();
    }

    @Override
    void onAnswered(One one, Answered answer) throws IOException {
        Optional<Part> part = book.owed(one.name());
        if (part.isEmpty()) {
            return;
        }
        if (answer.sample() == part.get().from()) {
            book.computed(one.name(), Long.parseLong(answer.line()));
            return;
        }
        VerifiedPart verdict = JSON.readValue(answer.line(), VerifiedPart.class);
        if (book.verified(one.name(), verdict)) {
            folder.keep(book.verdicts());
            progressed();
            say(verdict.difference() == null ? "verified" : "step_differs", one.node(), verdict.sentence());
            order(one);
            lookAtEnd();
        }
    }

    @Override
    void order(One one) {
        book.deal(one.name(), machines.get(one.name())).ifPresent(part -> assign(one, slice(part)));
        if (book.owed(one.name()).isEmpty()) {
            leftOut(one);
        }
    }

    @Override
    Optional<SampleTracker.Slice> owed(One one) {
        return book.owed(one.name()).map(VerifyJob::slice);
    }

    private static SampleTracker.Slice slice(Part part) {
        return new SampleTracker.Slice(STEPS, part.from(), part.to() + 1);
    }

    @Override
    int open() {
        return book.waiting();
    }

    @Override
    void lost(One one) {
        book.lost(one.name());
        machines.remove(one.name());
    }

    @Override
    void impossible(String reason) {
        if (!book.some()) {
            fail(ReasonCode.VERIFY_IMPOSSIBLE.of(folder.spec().run(), reason));
        } else if (otherBits.containsAll(refusals())) {
            book.passOver(reason);
            guarded(() -> {
                folder.keep(book.verdicts());
                lookAtEnd();
            });
        }
    }

    private void lookAtEnd() {
        if (ended() || !book.decided()) {
            return;
        }
        tell();
        Optional<VerifiedPart> difference = book.firstDifference();
        if (difference.isPresent()) {
            fail(difference.get().sentence());
        } else if (!book.some()) {
            fail("none of these steps could be recomputed: "
                    + book.verdicts().get(0).notes());
        } else {
            say("ended", "", "all steps that could be recomputed match the ledger");
            end(new RunUpdate.Finished(done()));
        }
    }

    @Override
    long done() {
        return book.done();
    }

    @Override
    void tell() {
        tell(done(), book.total(), done() + " of " + book.total() + " steps");
    }

    @Override
    Reason full() {
        return ReasonCode.VERIFY_WAITS.of();
    }

    @Override
    void onEnd(RunUpdate result, boolean goesOn) {
        if (!goesOn) {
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

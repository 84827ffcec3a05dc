package org.steelworks.ops.run.files;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.steelworks.checkpoint.policy.FlushSchedule;
import org.steelworks.core.run.RunProgress;
import org.steelworks.core.run.RunStorage;
import org.steelworks.core.run.RunStorage.Durable;
import org.steelworks.core.run.RunStorage.Outcome;

/**
 * Makes a run's steps durable in group commits, and owns the callers that wait for them. The coordinator learns of a
 * step only once it is synced and replicated. A checkpoint waits only for the sync. Confined to the {@link RunIoThread}.
 */
final class StepCommits {
    private record Waiter<T>(long step, CompletableFuture<T> done) {}

    private final RecordFiles files;
    private final ReplyRequests replies;
    private final WriteErrors writeErrors;
    private final ReplicationBarrier gate;
    private final FlushSchedule schedule;
    private final LongConsumer onSynced;
    private final Consumer<RunProgress> onRecorded;
    private final List<Waiter<Outcome>> outcomeWaiters = new ArrayList<>();
    private final List<Waiter<Long>> durabilityWaiters = new ArrayList<>();

    /**
     * @param onSynced receives the last durable step after every commit, before any waiter does
     * @param onRecorded receives the progress after a commit that has ended a wait of the coordinator
     */
    StepCommits(
            RecordFiles files,
            ReplyRequests replies,
            WriteErrors writeErrors,
            ReplicationBarrier gate,
            FlushSchedule schedule,
            LongConsumer onSynced,
            Consumer<RunProgress> onRecorded) {
        this.files = files;
        this.replies = replies;
        this.writeErrors = writeErrors;
        this.gate = gate;
        this.schedule = schedule;
        this.onSynced = onSynced;
        this.onRecorded = onRecorded;
    }

    /** Writes steps, and completes {@code done} after the commit that includes the last one. */
    void record(List<RecordFiles.PendingStep> steps, CompletableFuture<Outcome> done) throws IOException {
        outcomeWaiters.add(new Waiter<>(steps.get(steps.size() - 1).step().step(), done));
        for (RecordFiles.PendingStep step : steps) {
            files.add(step);
        }
        flushWhenDue();
    }

    /** Completes {@code done} with the last durable step, once the ledger vouches for the state after {@code step}. */
    void awaitDurable(long step, CompletableFuture<Long> done) throws IOException {
        durabilityWaiters.add(new Waiter<>(step, done));
        flush();
    }

    /** See {@link RunStorage#confirm}. */
    void confirm(long step) throws IOException {
        files.confirm(step);
        flush();
    }

    /** Continues what waits for the standbys or for the disk, and commits if the schedule or a mismatch asks for it. */
    void flushWhenDue() throws IOException {
        gate.poll();
        replies.writeQueued();
        writeErrors.report();
        if (files.mismatch() != null || files.due(schedule).due()) {
            flush();
        }
    }

    void flush() throws IOException {
        files.flush();
        onSynced.accept(files.lastDurableStep());
        writeErrors.report();
        answerOutcomeWaiters();
        answerDurabilityWaiters();
    }

    private void answerOutcomeWaiters() {
        Outcome last = null;
        for (Iterator<Waiter<Outcome>> iterator = outcomeWaiters.iterator(); iterator.hasNext(); ) {
            Waiter<Outcome> waiter = iterator.next();
            Outcome outcome = files.outcome(waiter.step());
            if (outcome != null) {
                iterator.remove();
                Outcome explained = replies.explain(outcome);
                gate.whenReplicated(false, () -> waiter.done().complete(explained));
                last = outcome;
            }
        }
        if (last instanceof Durable durable) {
            onRecorded.accept(durable.progress());
        }
    }

    private void answerDurabilityWaiters() {
        for (Iterator<Waiter<Long>> iterator = durabilityWaiters.iterator(); iterator.hasNext(); ) {
            Waiter<Long> waiter = iterator.next();
            if (files.vouchesFor(waiter.step())) {
                iterator.remove();
                waiter.done().complete(files.lastDurableStep());
            }
        }
    }

    /** Commits before the next chapter begins. Waits for steps that are still not durable are abandoned. */
    void endChapter() throws IOException {
        flush();
        outcomeWaiters.clear();
        durabilityWaiters.forEach(waiter -> waiter.done()
                .completeExceptionally(new IOException("a new chapter began before step " + waiter.step())));
        durabilityWaiters.clear();
    }

    void fail(Throwable cause) {
        outcomeWaiters.forEach(waiter -> waiter.done().completeExceptionally(cause));
        durabilityWaiters.forEach(waiter -> waiter.done().completeExceptionally(cause));
        outcomeWaiters.clear();
        durabilityWaiters.clear();
    }
}

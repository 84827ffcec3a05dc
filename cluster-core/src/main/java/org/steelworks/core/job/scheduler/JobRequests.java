package org.steelworks.core.job.scheduler;

import java.nio.file.Path;
import java.time.Clock;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobAnswer.Cause;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobScheduler.Change;
import org.steelworks.core.job.JobScheduler.Command;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RecipeReadResult;
import org.steelworks.core.job.RecipeSource;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.job.request.ChangeRule;
import org.steelworks.core.job.request.FolderRequests;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** Answers the requests to read and change jobs, and queues those that need the journal. Runs in the scheduler's actor. */
@NullUnmarked
final class JobRequests {
    private static final int MAX_PAGE_SIZE = 200;
    private static final int MAX_PENDING = 4096;

    private final JobChanges changes;
    private final JournalLink journal;
    private final ActiveRuns runs;
    private final JobWatch watch;
    private final FolderRequests folders;
    private final Clock clock;
    private final Runnable queueChanged;
    private final ActorRef<Command> self;
    /** The number of recipe reads in flight. */
    private final AtomicInteger recipeReadsInFlight = new AtomicInteger();
    /** Changes that wait for the journal, and reads that wait until the jobs are loaded. */
    private final Deque<Command> pendingRequests = new ArrayDeque<>();
    /**
     * Jobs whose submission was refused because its write had an unknown outcome, but which were committed after all.
     */
    private final Set<JobId> withdrawn = new HashSet<>();
    /** Null until the journal has been opened. */
    private JobTable table;

    JobRequests(
            JobChanges changes,
            JournalLink journal,
            ActiveRuns runs,
            JobWatch watch,
            Clock clock,
            Runnable queueChanged,
            ActorContext<Command> context) {
        this.self = context.getSelf();
        this.changes = changes;
        this.journal = journal;
        this.runs = runs;
        this.watch = watch;
        this.folders = new FolderRequests(changes.settings().dir(), changes.launcher()::addedData, context);
        this.clock = clock;
        this.queueChanged = queueChanged;
    }

    void onJournalOpened(JobTable jobs) {
        table = jobs;
    }

    void change(Change change) {
        if (!journal.accepting() || (journal.ready() && pendingRequests.isEmpty())) {
            handle(change);
        } else if (pendingRequests.size() >= MAX_PENDING) {
            refuse(
                    change.replyTo(),
                    Cause.UNAVAILABLE,
                    MAX_PENDING + " job changes are already waiting",
                    "Try again later");
        } else {
            pendingRequests.add(change);
        }
    }

    void read(Command read) {
        if (table == null && journal.accepting() && pendingRequests.size() < MAX_PENDING) {
            pendingRequests.add(read);
        } else {
            handle(read);
        }
    }

    /** Puts a change that did not reach the journal at the head of the queue. */
    void retry(Change change) {
        pendingRequests.addFirst(change);
    }

    boolean hasWaiting() {
        return !pendingRequests.isEmpty();
    }

    /** Handles the oldest queued request. */
    void handleNext() {
        handle(pendingRequests.remove());
    }

    void refuseWaiting() {
        if (!journal.accepting()) {
            List<Command> all = List.copyOf(pendingRequests);
            pendingRequests.clear();
            all.forEach(this::handle);
        }
    }

    /** Returns the write that deletes the jobs in {@link #withdrawn}. */
    Optional<JournalLink.Write> nextWithdrawalWrite() {
        withdrawn.removeIf(job -> table.find(job) == null);
        List<JobEvent> events = new ArrayList<>();
        withdrawn.forEach(
                job -> events.add(new JobEvent.Deleted(table.fence(), clock.millis(), job.value(), false, List.of())));
        return JournalLink.Write.ifAny(events, () -> {});
    }

    /** Answers a request. A change is applied if the journal is ready, and refused otherwise. */
    private void handle(Command command) {
        if (command instanceof Change change) {
            if (!journal.ready()) {
                change.replyTo().tell(journal.refusal());
            } else if (change instanceof JobScheduler.Acknowledge request) {
                acknowledge(request);
            } else {
                process(change);
            }
        } else if (command instanceof JobScheduler.Get get) {
            get.replyTo().tell(table == null ? journal.refusal() : lookUp(get.job()));
        } else if (command instanceof JobScheduler.GetRecipe get) {
            get.replyTo().tell(table == null ? journal.refusal() : recipeText(get.job()));
        } else if (command instanceof JobScheduler.ListJobs list) {
            list.replyTo().tell(table == null ? journal.refusal() : page(list));
        } else if (command instanceof JobScheduler.GetUsage usage) {
            if (table == null) {
                usage.replyTo().tell(journal.refusal());
            } else {
                folders.answerUsage(table, usage, clock.millis());
            }
        } else if (command instanceof JobScheduler.AddData add) {
            folders.add(add, request -> changeData(add.job(), request));
        } else if (command instanceof JobScheduler.MixData mix) {
            changeData(mix.job(), new RunCommand.MixData(mix.weights(), mix.replyTo()));
        }
    }

    private void acknowledge(JobScheduler.Acknowledge request) {
        Runnable confirm = () -> request.replyTo().tell(new JobAnswer.Acceptable());
        List<Acknowledgement> before = table.acknowledgements();
        if (Acknowledgement.change(before, request.added(), request.ended()).equals(before)) {
            confirm.run();
        } else {
            JobEvent event = new JobEvent.Acknowledged(table.fence(), clock.millis(), request.added(), request.ended());
            journal.write(new JournalLink.Write(List.of(event), confirm, request));
        }
    }

    /**
     * Applies a change, first reading its recipe asynchronously if it needs one. The job table may change during the
     * read, so the recipe is read again if its source no longer matches.
     */
    private void process(Change request) {
        JobScheduler.WithRecipe withRecipe = request instanceof JobScheduler.WithRecipe with ? with : null;
        Change change = withRecipe == null ? request : withRecipe.change();
        RecipeSource source = changes.source(table, change);
        if (source == null) {
            apply(request, changes.decide(table, change, null));
        } else if (withRecipe != null && withRecipe.source().equals(source)) {
            apply(request, changes.decide(table, change, withRecipe.reading()));
        } else if (recipeReadsInFlight.get() >= MAX_PENDING) {
            refuse(
                    change.replyTo(),
                    Cause.UNAVAILABLE,
                    MAX_PENDING + " recipes are already being read",
                    "Try again later");
        } else {
            recipeReadsInFlight.incrementAndGet();
            RecipeReadResult.start(
                    changes.launcher().recipeThreads(), source.name(), () -> changes.read(source), result -> {
                        recipeReadsInFlight.decrementAndGet();
                        self.tell(new JobScheduler.WithRecipe(change, source, result));
                    });
        }
    }

    private void apply(Change change, ChangeRule.Outcome outcome) {
        if (outcome instanceof ChangeRule.Refuse refused) {
            change.replyTo().tell(refused.answer());
        } else if (outcome instanceof ChangeRule.Unchanged same) {
            if (same.commandToResend() != null) {
                runs.tell(same.job().id(), same.commandToResend());
            }
            change.replyTo().tell(new JobAnswer.Accepted(view(same.job().id()), false));
        } else {
            carryOut(change, (ChangeRule.Change) outcome);
        }
    }

    private void carryOut(Change request, ChangeRule.Change accepted) {
        Change change = request instanceof JobScheduler.WithRecipe with ? with.change() : request;
        Optional<JobAnswer> conflict = folders.conflict(accepted.job());
        if (conflict.isPresent() && !(change instanceof JobScheduler.FilesDeleted)) {
            change.replyTo().tell(conflict.get());
        } else if (change instanceof JobScheduler.Submit submit && submit.trialJobs() > 0) {
            change.replyTo().tell(new JobAnswer.Acceptable());
        } else if (change instanceof JobScheduler.Delete delete && delete.files()) {
            if (runs.hasActor(delete.job())) {
                // A run writes its last plots while its actor stops.
                CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(() -> self.tell(delete));
            } else {
                folders.delete(table, delete, runs.places().check(table, accepted.job()));
            }
        } else {
            accept(request, accepted);
        }
    }

    private void accept(Change request, ChangeRule.Change accepted) {
        Job before = accepted.job();
        JobEvent event = accepted.event();
        RunCommand runCommand = accepted.commandAfterCommit();
        JobId id = before.id();
        journal.write(new JournalLink.Write(
                accepted.events(),
                () -> {
                    queueChanged.run();
                    if (table.find(id) == null) {
                        JobView finalView = watch.deletedView(before, request instanceof JobScheduler.FilesDeleted);
                        watch.publishDeleted(finalView);
                        answer(request, new JobAnswer.Accepted(finalView, false));
                        return;
                    }
                    watch.changed(id);
                    if (runCommand != null) {
                        runs.tell(id, runCommand);
                    }
                    followUp(accepted).run();
                    restartIfScaledBelowMinimum(id);
                    answer(request, new JobAnswer.Accepted(view(id), event instanceof JobEvent.Submitted));
                },
                request));
    }

    private Runnable followUp(ChangeRule.Change accepted) {
        JobId id = accepted.job().id();
        return switch (accepted.followUp()) {
            case NONE -> () -> {};
            case RELEASE_HOLD ->
                () -> Optional.ofNullable(runs.find(id))
                        .ifPresent(slot -> slot.hold().release());
            case REMOVE_RUN -> () -> runs.remove(id);
            case NOTE_END -> () -> noteEndWithoutRun(accepted.job(), ReasonCode.STOP_REQUESTED.of());
        };
    }

    /** Tells the folder of a job that has stopped while it was paused. */
    void noteEndWithoutRun(Job job, Reason cause) {
        if (job.isTraining() && !runs.places().isShared(table).test(job)) {
            changes.launcher().stoppedWhilePaused(job.id(), Path.of(job.dir()), table.fence(), cause);
        }
    }

    /**
     * Replies unless the request already timed out with a refusal. In that case, a job that it created is withdrawn,
     * since the client does not expect it.
     */
    private void answer(Change request, JobAnswer.Accepted answer) {
        if (journal.isRequesterWaiting()) {
            request.replyTo().tell(answer);
        } else if (answer.created()) {
            withdrawn.add(answer.job().id());
        }
    }

    /** Restarts a starting run that was scaled below its minimum number of workers, so that it has the new minimum. */
    private void restartIfScaledBelowMinimum(JobId id) {
        Job job = table.find(id);
        RunSlot slot = runs.find(id);
        if (slot != null && job.state() == JobState.STARTING && job.minWorkers() < slot.minWorkers()) {
            runs.remove(id);
        }
    }

    /** Returns the actor that will answer, or null after a refusal. */
    private ActorRef<?> changeData(JobId id, RunCommand.ChangeData request) {
        Job job = table == null ? null : table.find(id);
        if (table == null) {
            request.replyTo().tell(journal.refusal());
        } else if (job == null) {
            request.replyTo().tell(ChangeRule.unknown(id).answer());
        } else if (!job.isTraining()) {
            refuse(
                    request.replyTo(),
                    Cause.INVALID_ARGUMENT,
                    "a job of kind " + job.kind() + " does not train",
                    "Change the data of a training job");
        } else {
            return runs.changeData(table, job, request);
        }
        return null;
    }

    private JobAnswer lookUp(JobId id) {
        return table.find(id) == null ? ChangeRule.unknown(id).answer() : new JobAnswer.Found(view(id));
    }

    private JobAnswer recipeText(JobId id) {
        Job job = table.find(id);
        return job == null ? ChangeRule.unknown(id).answer() : new JobAnswer.RecipeText(job.recipe());
    }

    private JobAnswer page(JobScheduler.ListJobs list) {
        long after = list.after() == null ? 0 : table.order(list.after());
        int limit = Math.max(1, Math.min(MAX_PAGE_SIZE, list.limit()));
        List<JobView> page = new ArrayList<>();
        String nextCursor = null;
        for (Job job : table.all()) {
            if (job.order() > after) {
                if (page.size() == limit) {
                    nextCursor = page.get(limit - 1).id().value();
                    break;
                }
                page.add(view(job.id()));
            }
        }
        return new JobAnswer.Listed(page, nextCursor);
    }

    private static void refuse(ActorRef<JobAnswer> replyTo, Cause cause, String reason, String hint) {
        replyTo.tell(new JobAnswer.Refused(cause, reason, hint));
    }

    JobView view(JobId id) {
        Job job = table.find(id);
        return watch.view(
                job,
                table.latestGeneration(id),
                table.trust(id),
                runs.find(id),
                changes.allocator().shortage(table, job),
                table.time(id) == null ? null : table.time(id).at(clock.millis()));
    }
}

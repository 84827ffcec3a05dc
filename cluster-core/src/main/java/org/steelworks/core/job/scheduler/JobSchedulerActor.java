package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.jspecify.annotations.NullUnmarked;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.Job;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobRecord;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobScheduler.Change;
import org.steelworks.core.job.JobScheduler.Command;
import org.steelworks.core.job.JobScheduler.Internal;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.JobView;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.job.SchedulerNotice;
import org.steelworks.core.job.journal.JobJournal;
import org.steelworks.core.job.journal.JournalLink;
import org.steelworks.core.job.journal.JournalRecovery;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.schedule.RestartRule;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.WitnessProtocol;

/**
 * The job scheduler's actor. It holds the journalled state of all jobs and the live runs. Whenever the journal can
 * accept a write, {@link #reconcile} reconciles the two, so a journal outage delays work but loses nothing.
 */
@NullUnmarked
public final class JobSchedulerActor extends AbstractBehavior<Command> {
    private static final Duration PUBLISH_INTERVAL = Duration.ofMillis(250);
    private static final Duration TICK_INTERVAL = Duration.ofMillis(500);
    private static final Duration SUSPEND_TIMEOUT = Duration.ofSeconds(5);

    private record FromJournal(JobJournal.Reply answer) implements Internal {}

    private record Tick() implements Internal {}

    private record Publish() implements Internal {}

    private record SuspendTimedOut() implements Internal {}

    private record RunTerminated(ActorRef<?> actor, String cause) implements Internal {}

    private record RestartDue(JobId job, long run) implements Internal {}

    private record Watchers(Set<ActorRef<JobView>> actors) implements Internal {}

    private final TimerScheduler<Command> timers;
    private final JobSettings settings;
    private final Clock clock;
    private final boolean holdInterruptedJobs;
    private final JobPlaces places;
    private final ActiveRuns runs;
    private final RunJournalEvents records;
    private final StartTracker startTracker;
    private final Allocator allocator;
    private final JournalLink journal;
    private final JournalRecovery recovery;
    private final JobRequests requests;
    private final DeviceKeeper devices;
    private final JobReviews reviews;
    private final ActorRef<NoticePublisher.Message> notices;
    private final JobWatch watch = new JobWatch();
    /** Jobs that this scheduler has granted their first attempt, but whose run has not been spawned yet. */
    private final Set<JobId> firstLaunches = new HashSet<>();

    private final List<ActorRef<JobAnswer>> suspendRequesters = new ArrayList<>();
    private JobTable table;

    /** Whether requests are answered. They wait until the first comparison with the witnesses has ended. */
    private boolean serving;

    private boolean queueChanged;
    private boolean suspending;

    private JobSchedulerActor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            JobSettings settings,
            RecipeReader recipes,
            RunLauncher launcher,
            JournalSite site,
            Clock clock,
            BooleanSupplier holdInterruptedJobs) {
        super(context);
        context.setLoggerName(JobScheduler.class);
        this.timers = timers;
        this.settings = settings;
        this.clock = clock;
        this.holdInterruptedJobs = holdInterruptedJobs.getAsBoolean();
        this.places = new JobPlaces(launcher, settings.replicated(), clock);
        this.runs = new ActiveRuns(context, recipes, launcher, places);
        this.records = new RunJournalEvents(runs, clock);
        this.startTracker = new StartTracker(runs, clock);
        this.devices = new DeviceKeeper(context, runs, clock);
        this.allocator = new Allocator(settings, runs, devices.census(), watch, launcher.isJoinable(), clock);
        this.recovery = new JournalRecovery(
                site,
                settings.database().shared(),
                clock,
                context.messageAdapter(WitnessProtocol.Answer.class, JournalRecovery.Answered::new));
        this.journal = new JournalLink(
                context,
                timers,
                settings.database(),
                site,
                recovery::hasCompared,
                clock,
                context.messageAdapter(JobJournal.Reply.class, FromJournal::new));
        this.requests = new JobRequests(
                new JobChanges(settings, recipes, launcher, allocator, clock),
                journal,
                runs,
                watch,
                clock,
                () -> queueChanged = true,
                context);

        this.reviews = new JobReviews(launcher, runs, clock, context.getSelf());
        this.notices = context.spawnAnonymous(NoticePublisher.create());
        context.getSystem()
                .eventStream()
                .tell(new EventStream.Subscribe<>(
                        JobScheduler.ShuttingDown.class, context.getSelf().narrow()));
        journal.open();
        timers.startTimerWithFixedDelay(new Tick(), TICK_INTERVAL);
    }

    /**
     * Creates the scheduler's behaviour, which restarts with backoff after a failure.
     *
     * @param holdInterruptedJobs evaluated at each start. If true, unfinished jobs become {@link JobState#STOPPED} until they are
     *     resumed, because their folder or workers may have changed
     * @param decorator wraps the behaviour inside its supervisor, so that it sees failures and restarts
     */
    public static Behavior<Command> create(
            JobSettings settings,
            RecipeReader recipes,
            RunLauncher launcher,
            JournalSite site,
            Clock clock,
            BooleanSupplier holdInterruptedJobs,
            UnaryOperator<Behavior<Command>> decorator) {
        Behavior<Command> scheduler = Behaviors.setup(context -> Behaviors.withTimers(timers ->
                new JobSchedulerActor(context, timers, settings, recipes, launcher, site, clock, holdInterruptedJobs)));
        return Behaviors.supervise(decorator.apply(scheduler))
                .onFailure(SupervisorStrategy.restartWithBackoff(Duration.ofMillis(500), Duration.ofSeconds(30), 0.2));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Change.class, this::onChange)
                .onMessage(JobScheduler.Get.class, this::onRead)
                .onMessage(JobScheduler.GetRecipe.class, this::onRead)
                .onMessage(JobScheduler.ListJobs.class, this::onRead)
                .onMessage(JobScheduler.GetUsage.class, this::onRead)
                .onMessage(JobScheduler.AddData.class, this::onRead)
                .onMessage(JobScheduler.MixData.class, this::onRead)
                .onMessage(JobScheduler.WorkersCounted.class, this::onWorkersCounted)
                .onMessage(JobScheduler.Readmit.class, this::onReadmit)
                .onMessage(DeviceKeeper.SlotsListed.class, listed -> {
                    devices.onListed(listed);
                    return this;
                })
                .onMessage(DeviceKeeper.SlotInspected.class, inspected -> {
                    devices.onInspected(inspected.answer());
                    return reconcile();
                })
                .onMessage(JobReviews.Reviewed.class, reviewed -> {
                    reviews.onReviewed(table, reviewed);
                    return reconcile();
                })
                .onMessage(JobPlaces.Probed.class, probed -> {
                    queueChanged |= places.onProbed(table, runs, probed);
                    return queueChanged ? reconcile() : this;
                })
                .onMessage(JobScheduler.Suspend.class, this::onSuspend)
                .onMessage(JobScheduler.ShuttingDown.class, shutdown -> {
                    startTracker.shuttingDown();
                    return reconcile();
                })
                .onMessage(SuspendTimedOut.class, timeout -> answerSuspended(true))
                .onMessage(ActiveRuns.Updated.class, this::onUpdated)
                .onMessage(RunTerminated.class, this::onRunTerminated)
                .onMessage(RestartDue.class, this::onRestartDue)
                .onMessage(FromJournal.class, this::onJournal)
                .onMessage(JournalLink.Reopen.class, this::onReopen)
                .onMessage(JournalLink.Stabilized.class, stabilized -> {
                    journal.onStabilized();
                    return this;
                })
                .onMessage(JournalLink.Probed.class, probed -> {
                    journal.onProbed(probed);
                    return this;
                })
                .onMessage(JournalLink.Checked.class, checked -> {
                    journal.onChecked(checked);
                    return this;
                })
                .onMessage(JournalRecovery.Answered.class, answered -> {
                    recovery.onAnswer(answered.answer());
                    return reconcile();
                })
                .onMessage(JobScheduler.RevocationsRestored.class, restored -> {
                    recovery.onRevocations(restored.names());
                    return reconcile();
                })
                .onMessage(JournalLink.LeaseChecked.class, leaseCheck -> {
                    journal.onLeaseChecked(leaseCheck);
                    return this;
                })
                .onMessage(Tick.class, this::onTick)
                .onMessage(Watchers.class, this::onWatchers)
                .onMessage(Publish.class, publish -> {
                    watch.publish(this::viewIfKnown);
                    return this;
                })
                .onSignal(Terminated.class, this::onTerminated)
                .build();
    }

    // ---- the journal

    private Behavior<Command> onJournal(FromJournal message) {
        if (message.answer() instanceof JobJournal.Opened opened) {
            onOpened(opened);
        } else if (message.answer() instanceof JobJournal.TakenOver other) {
            journal.onTakenOver(other.node());
            runs.jobs().forEach(runs::remove);
            startTracker.onTakeover();
        } else if (message.answer() instanceof JobJournal.SnapshotDamaged damaged) {
            journal.onSnapshotDamaged(damaged.older());
        } else if (message.answer() instanceof JobJournal.SnapshotStored stored) {
            journal.onSnapshotStored(stored.event(), table.deletedJobs());
        } else if (message.answer() instanceof JobJournal.Persisted persisted) {
            journal.onPersisted(persisted.lastEvent(), table).onCommit().run();
        }
        return reconcile();
    }

    private void onOpened(JobJournal.Opened opened) {
        JobTable held = table;
        table = opened.table();
        boolean requesterWaiting = journal.isRequesterWaiting();
        JournalLink.Write inDoubt = journal.onOpened(opened);
        // Requests are answered from the table, so it must not lack these events even for a moment.
        List<JobEvent> lost = recovery.onOpened(table, opened.hasGap(), held);
        lost.forEach(table::apply);
        places.onRecordsLoaded(table);
        if (serving) {
            requests.onJournalOpened(table);
        }
        getContext()
                .getLog()
                .info(
                        "Job scheduler works with fencing number {}, {} jobs, {} of them active",
                        table.fence(),
                        table.all().size(),
                        table.active().size());
        queueChanged = true;
        if (inDoubt != null && opened.inDoubtWriteCommitted()) {
            inDoubt.onCommit().run();
        } else if (inDoubt != null && requesterWaiting) {
            requests.retry(inDoubt.asked());
        }
        if (!lost.isEmpty()) {
            journal.write(new JournalLink.Write(lost, () -> onRecovered(lost, List.of()), null, true));
        }
    }

    /** Returns whether a write was started. */
    private boolean recover() {
        List<JobEvent> events = recovery.nextEvents();
        if (events.isEmpty()) {
            return false;
        }
        List<JobView> deleted = recoveredJobs(events)
                .filter(record -> record.live() == null && table.find(new JobId(record.id())) != null)
                .map(record -> watch.deletedView(
                        table.find(new JobId(record.id())), record.deletion().files()))
                .toList();
        write(events, () -> onRecovered(events, deleted));
        return true;
    }

    private static Stream<JobRecord> recoveredJobs(List<JobEvent> events) {
        return events.stream()
                .flatMap(event ->
                        event instanceof JobEvent.Recovered recovered ? recovered.jobs().stream() : Stream.empty());
    }

    /** A run whose job turns out to be deleted or stopped saves and stops. */
    private void onRecovered(List<JobEvent> events, List<JobView> deleted) {
        if (events.get(0) instanceof JobEvent.Recovered recovered && recovered.report() != null) {
            getContext()
                    .getLog()
                    .warn(
                            recovered.report().outcome() == Recovery.Outcome.NODE_RESTORED
                                    ? "The job journal is intact: {}"
                                    : "The job journal had gone back: {}",
                            recovered.report().reason());
        }
        deleted.forEach(watch::publishDeleted);
        places.onRecordsLoaded(table);
        recoveredJobs(events).map(record -> new JobId(record.id())).forEach(id -> {
            Job job = table.find(id);
            if (job == null || !job.state().active() || job.state() == JobState.STOPPING) {
                runs.tell(id, job == null ? new RunCommand.Stop() : job.stopCommand());
            }
            watch.changed(id);
            reviews.onRunEnded(id);
        });
        queueChanged = true;
    }

    private void beginServing() {
        List<JobEvent> interruptions = table.all().stream()
                .filter(job -> holdInterruptedJobs && !job.state().ended())
                .<JobEvent>map(job -> new JobEvent.Interrupted(
                        table.fence(), clock.millis(), job.id().value()))
                .toList();
        if (!interruptions.isEmpty()) {
            write(interruptions, () -> {});
            return;
        }
        serving = true;
        requests.onJournalOpened(table);
        ActorRef<Receptionist.Listing> listings = getContext()
                .messageAdapter(
                        Receptionist.Listing.class,
                        listing -> new Watchers(listing.getServiceInstances(JobScheduler.WATCHERS)));
        getContext().getSystem().receptionist().tell(Receptionist.subscribe(JobScheduler.WATCHERS, listings));
        timers.startTimerWithFixedDelay(new Publish(), PUBLISH_INTERVAL);
    }

    private Behavior<Command> onReopen(JournalLink.Reopen reopen) {
        if (journal.mayOpen()) {
            journal.open();
        }
        return this;
    }

    private Behavior<Command> onTick(Tick tick) {
        Change inDoubtRequest = journal.tick();
        if (inDoubtRequest != null) {
            inDoubtRequest.replyTo().tell(journal.inDoubtReply());
        }
        requests.refuseWaiting();
        publishNotice();
        queueChanged |= allocator.waitsForTime();
        if (journal.ready()
                && clock.millis() - table.lastEventMs() >= JobEvent.Alive.INTERVAL_MS
                && !runs.jobs().isEmpty()) {
            write(List.of(new JobEvent.Alive(table.fence(), clock.millis())), () -> {});
        }
        if (serving && journal.isStalled() && !suspending) {
            allocator.announceWithoutJournal(table);
        }
        recovery.onTick();
        if (serving && !suspending) {
            places.probe(table, runs, getContext().getSelf());
        }
        boolean timeDue = records.nextTimeWrite(table, watch::changed) != null;
        boolean devicesDue = devices.onTick();
        boolean journalDue = !journal.ready() || !recovery.isIdle() || journal.isSnapshotDue(table);
        return reviews.onTick() || devicesDue || timeDue || journalDue || queueChanged ? reconcile() : this;
    }

    private void publishNotice() {
        if (table != null || !journal.accepting()) {
            notices.tell(new NoticePublisher.Changed(new SchedulerNotice(
                    getContext().getSystem().address().toString(),
                    journal.accepting(),
                    journal.outageReason(),
                    journal.sinceMs(),
                    serving ? table.devices().report() : null,
                    new SchedulerNotice.Journal(
                            settings.database().redactedUrl(),
                            journal.latencyMs(),
                            table == null ? null : table.recovery(),
                            recovery.problems()),
                    serving ? table.acknowledgements() : null)));
        }
    }

    private void write(List<JobEvent> events, Runnable onCommit) {
        journal.write(new JournalLink.Write(events, onCommit, null));
    }

    // ---- reconciliation

    /**
     * Reconciles the runs with the journal, with at most one write in flight. Run state is recorded first, and queued
     * change requests are handled last.
     */
    private Behavior<Command> reconcile() {
        if (journal.isIdle()
                && !recover()
                && recovery.hasCompared()
                && !startWrite(places.nextMoves(table, watch::changed))
                && !serving) {
            beginServing();
        }
        while (journal.ready()
                && !requests.deleteWithdrawnJobs()
                && !startWrite(devices.nextWrite(table))
                && !startWrite(reviews.nextWrite(table, watch::changed))
                && !recordStarts()
                && !startWrite(records.nextRegroupWrite(table, watch::changed))
                && !startWrite(records.nextKindWrite(table, () -> queueChanged = true))
                && !startWrite(records.nextTimeWrite(table, watch::changed))
                && !recordEnds()
                && !recordFirstSteps()
                && !restart()) {
            startRuns();
            if (startNext() || !requests.handleNext()) {
                break;
            }
        }
        if (journal.ready() && !suspending && journal.isSnapshotDue(table)) {
            journal.writeSnapshot(table);
        }
        answerSuspended(false);
        return this;
    }

    private boolean recordStarts() {
        List<JobEvent> events = startTracker.pendingEvents(table);
        if (events.isEmpty()) {
            return false;
        }
        write(events, () -> {
            for (JobEvent event : events) {
                if (event instanceof JobEvent.Failed failed) {
                    getContext().getLog().warn("Job {} failed: {}", failed.job(), failed.reason());
                    ended(new JobId(failed.job()));
                }
            }
        });
        return true;
    }

    /** @param write null if there is nothing to write */
    private boolean startWrite(JournalLink.Write write) {
        if (write != null) {
            journal.write(write);
        }
        return write != null;
    }

    private boolean recordEnds() {
        List<JobEvent> events = new ArrayList<>();
        List<JobId> endedJobs = new ArrayList<>();
        for (JobId id : runs.jobs()) {
            RunUpdate result = runs.find(id).result();
            Job job = table.find(id);
            if (result == null) {
                continue;
            }
            JobEvent event = job == null || !job.state().active()
                    ? null
                    : suspending ? records.shutdownEvent(table, job, result) : records.finalEvent(table, id, result);
            if (event == null) {
                runs.remove(id);
            } else {
                endedJobs.add(id);
                JobEvent end = places.endOrWait(table, job, runs.find(id), event);
                events.add(end);
                records.scoreEvent(table, job, end).ifPresent(events::add);
                Trust trust = runs.find(id).trust();
                if (trust != null && !trust.equals(table.trust(id))) {
                    events.add(new JobEvent.Assessed(table.fence(), clock.millis(), id.value(), trust));
                }
                if (runs.find(id).results() != null) {
                    events.add(new JobEvent.Measured(
                            table.fence(),
                            clock.millis(),
                            id.value(),
                            runs.find(id).results()));
                }
            }
        }
        if (events.isEmpty()) {
            return false;
        }
        write(events, () -> endedJobs.forEach(this::ended));
        return true;
    }

    private void ended(JobId job) {
        runs.remove(job);
        reviews.onRunEnded(job);
        watch.changed(job);
        queueChanged = true;
    }

    private boolean recordFirstSteps() {
        List<JobEvent> events = records.runningEvents(table);
        if (events.isEmpty()) {
            return false;
        }
        write(events, () -> events.forEach(event -> watch.changed(new JobId(((JobEvent.Running) event).job()))));
        return true;
    }

    /** Restarts one run that ended without a result, or fails its job. Returns whether a write was started. */
    private boolean restart() {
        for (JobId id : runs.jobs()) {
            RunSlot slot = runs.find(id);
            Job job = table.find(id);
            if (slot.crash() == null) {
                continue;
            }
            if (suspending || job == null || !job.state().active()) {
                runs.remove(id);
                continue;
            }
            RestartRule.Decision decision = decideRestart(slot);
            long step = Math.max(job.step(), slot.step());
            if (decision.giveUp()) {
                Reason reason = ReasonCode.RESTARTS_EXHAUSTED.of(
                        decision.restarts(), step, slot.crash().cause());
                write(
                        List.of(JobEvent.Failed.of(table.fence(), clock.millis(), id.value(), step, reason)),
                        () -> ended(id));
                return true;
            }
            if (slot.restartDue()) {
                write(
                        List.of(new JobEvent.Launched(
                                table.fence(), clock.millis(), id.value(), job.attempt() + 1, job.workers())),
                        () -> {
                            watch.changed(id);
                            runs.launch(table, table.find(id), true, decision.restarts(), step);
                            queueChanged = true;
                        });
                return true;
            }
        }
        return false;
    }

    private RestartRule.Decision decideRestart(RunSlot slot) {
        RunSlot.Crash crash = slot.crash();
        return RestartRule.decide(
                slot.restartsWithoutProgress(),
                crash.journalFailed() || crash.outages() != journal.outages(),
                settings.maxRunRestarts());
    }

    /**
     * Launches active jobs that have no run: newly granted ones, and those that were active when the previous scheduler
     * ended.
     */
    private void startRuns() {
        if (suspending) {
            return;
        }
        for (Job job : table.active()) {
            if (runs.find(job.id()) == null && !runs.hasActor(job.id())) {
                runs.launch(table, job, !firstLaunches.remove(job.id()), 0, job.step());
                queueChanged = true;
            }
        }
    }

    private boolean startNext() {
        if (!queueChanged || suspending) {
            return false;
        }
        queueChanged = false;
        List<JobEvent> events = allocator.decide(table);
        if (events.isEmpty()) {
            return false;
        }
        for (JobEvent event : events) {
            if (event instanceof JobEvent.Launched launched && launched.attempt() == 1) {
                firstLaunches.add(new JobId(launched.job()));
            }
        }
        write(events, () -> {
            table.active().forEach(job -> watch.changed(job.id()));
            for (JobEvent event : events) {
                watch.changed(new JobId(event.job()));
                if (event instanceof JobEvent.Judged judged && !judged.kept()) {
                    requests.noteEndWithoutRun(table.find(new JobId(event.job())), judged.cause());
                }
            }
            queueChanged = true;
        });
        return true;
    }

    // ---- requests

    private Behavior<Command> onChange(Change change) {
        if (suspending && change instanceof JobScheduler.Acknowledge request) {
            // Alerts vanish while the runs are suspended. That must not end their acknowledgements.
            request.replyTo()
                    .tell(new JobAnswer.Refused(
                            JobAnswer.Cause.UNAVAILABLE, "the scheduler's node is shutting down", "Try again later"));
            return this;
        }
        requests.change(change);
        return reconcile();
    }

    private Behavior<Command> onRead(Command read) {
        requests.read(read);
        return this;
    }

    private Behavior<Command> onReadmit(JobScheduler.Readmit request) {
        if (journal.accepting()) {
            devices.onReadmit(request);
        } else {
            request.replyTo().tell(journal.refusal());
        }
        return reconcile();
    }

    private Behavior<Command> onWorkersCounted(JobScheduler.WorkersCounted counted) {
        allocator.onCounted(counted);
        queueChanged = true;
        return reconcile();
    }

    // ---- node shutdown

    private Behavior<Command> onSuspend(JobScheduler.Suspend suspend) {
        suspendRequesters.add(suspend.replyTo());
        if (!suspending) {
            suspending = true;
            startTracker.shuttingDown();
            for (JobId job : runs.liveJobs()) {
                runs.tell(job, new RunCommand.Suspend());
            }
        }
        timers.startSingleTimer(new SuspendTimedOut(), SUSPEND_TIMEOUT);
        return reconcile();
    }

    private Behavior<Command> answerSuspended(boolean timedOut) {
        boolean ended = runs.liveJobs().isEmpty()
                && ((runs.jobs().isEmpty() && journal.ready() && recovery.areWitnessesCurrent())
                        || !journal.accepting());
        if (!suspendRequesters.isEmpty() && (ended || timedOut)) {
            List<JobId> stillRunning = runs.liveJobs();
            suspendRequesters.forEach(replyTo -> replyTo.tell(new JobAnswer.Suspended(stillRunning)));
            suspendRequesters.clear();
        }
        return this;
    }

    // ---- runs

    private Behavior<Command> onUpdated(ActiveRuns.Updated updated) {
        devices.onUpdate(updated.update());
        RunSlot slot = runs.updated(updated);
        if (slot != null && updated.update() instanceof RunUpdate.Fenced fenced) {
            onFenced(updated.job(), slot, fenced.fence());
        } else if (slot != null) {
            if (updated.update() instanceof RunUpdate.Assessed assessed) {
                reviews.onAssessed(table, updated.job(), assessed.trust());
            }
            watch.changed(updated.job());
            if (updated.update() instanceof RunUpdate.Progress progress) {
                slot.hold().onProgress(progress.step(), progress.generation(), progress.workers(), clock.millis());
            } else if (updated.update() instanceof RunUpdate.Waiting waiting
                    && !waiting.cause().isEmpty()) {
                slot.hold().onBlocked();
            }
            queueChanged |= updated.update() instanceof RunUpdate.Regrouped
                    || updated.update() instanceof RunUpdate.Limits
                    || updated.update() instanceof RunUpdate.Unfit
                    || updated.update() instanceof RunUpdate.Released;
        }
        return reconcile();
    }

    /** The run starts again once the scheduler has a higher fencing number than its folder. */
    private void onFenced(JobId job, RunSlot slot, long fence) {
        recovery.onFolderFence(job, fence, slot.resumes());
        if (!slot.resumes()) {
            firstLaunches.add(job);
        }
        runs.remove(job);
    }

    private Behavior<Command> onTerminated(Terminated ended) {
        if (journal.owns(ended)) {
            journal.onEnded(ended);
            return this;
        }
        // Signals overtake messages, so requeue this after the updates that the run sent before it ended.
        getContext()
                .getSelf()
                .tell(new RunTerminated(
                        ended.getRef(),
                        ended instanceof ChildFailed failed
                                ? failed.getCause().toString()
                                : "it stopped without a result"));
        return this;
    }

    private Behavior<Command> onRunTerminated(RunTerminated gone) {
        JobId job = runs.onTerminated(gone.actor());
        if (job != null) {
            crashed(job, gone.cause());
        }
        return reconcile();
    }

    private void crashed(JobId job, String cause) {
        RunSlot slot = runs.find(job);
        watch.changed(job);
        slot.markCrashed(new RunSlot.Crash(cause, journal.outages(), !journal.stable()));
        RestartRule.Decision decision = decideRestart(slot);
        getContext()
                .getLog()
                .warn(
                        "The run of job {} ended at step {}: {}; restart {}",
                        job,
                        slot.step(),
                        cause,
                        decision.restarts());
        timers.startSingleTimer(
                "restart-" + job,
                new RestartDue(job, slot.runNumber()),
                RestartRule.backoff(decision.restarts(), settings.restartBackoff()));
    }

    private Behavior<Command> onRestartDue(RestartDue due) {
        RunSlot slot = runs.find(due.job());
        if (slot != null && slot.runNumber() == due.run()) {
            slot.markRestartDue();
        }
        return reconcile();
    }

    // ---- watchers

    private Behavior<Command> onWatchers(Watchers next) {
        watch.watchers(next.actors(), table.all().stream().map(Job::id).toList(), this::viewIfKnown);
        return this;
    }

    private JobView viewIfKnown(JobId id) {
        return table.find(id) == null ? null : requests.view(id);
    }
}

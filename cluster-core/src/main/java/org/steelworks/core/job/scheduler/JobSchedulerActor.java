package org.steelworks.core.job.scheduler;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
import org.slf4j.Logger;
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
import org.steelworks.core.job.journal.JournalLink.Write;
import org.steelworks.core.job.journal.JournalRecovery;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.witness.JournalSite;
import org.steelworks.core.witness.Recovery;
import org.steelworks.core.witness.WitnessProtocol;

/**
 * The job scheduler's actor, a cluster singleton. It owns the table of jobs, and passes each message to the part that the
 * message concerns. Most parts only note what they learn. Whenever the journal can accept a write, {@link #reconcile}
 * asks the {@link #duties} in order for the next one. A journal outage therefore delays their work, but loses nothing.
 *
 * <p>{@link JobRequests} starts the writes of requests itself. It refuses changes during an outage. A new
 * {@link Change} needs a branch in {@link JobChanges#decide}, which otherwise casts it to {@link JobScheduler.Scale}.
 *
 * <p>The table changes when the journal has committed a write. Each opening of the journal replaces the table, and
 * {@link #onOpened} at once applies the committed events that the journal has lost.
 *
 * <p>The {@link Phase} holds the table, and only advances: Opening (no table yet) → Comparing → Serving. Comparing lasts
 * until {@link JournalRecovery} has compared the journal with its witnesses, which keep copies of the jobs' records.
 */
@NullUnmarked
public final class JobSchedulerActor extends AbstractBehavior<Command> {
    private static final Duration PUBLISH_INTERVAL = Duration.ofMillis(250);
    private static final Duration TICK_INTERVAL = Duration.ofMillis(500);

    /** Something that the scheduler keeps up to date. */
    private interface Duty {
        /** Does what needs no write, and returns the write that is due. */
        Optional<Write> nextWrite(JobTable table);
    }

    private record FromJournal(JobJournal.Reply answer) implements Internal {}

    private record Tick() implements Internal {}

    private record Publish() implements Internal {}

    private record RunTerminated(ActorRef<?> actor, String cause) implements Internal {}

    private record Watchers(Set<ActorRef<JobView>> actors) implements Internal {}

    private final TimerScheduler<Command> timers;
    private final JobSettings settings;
    private final Clock clock;
    private final boolean holdInterruptedJobs;
    /** Follows the locations of the jobs' folders. It has nothing to do with places in the queue. */
    private final JobPlaces places;

    private final ActiveRuns runs;
    private final RunJournalEvents runEvents;
    private final RunSupervisor supervisor;
    private final RunSuspension suspension;
    private final Allocator allocator;
    private final JournalLink journal;
    private final JournalRecovery recovery;
    private final JobRequests requests;
    private final DeviceKeeper devices;
    /** Applies the cluster's findings to the folders of training jobs that have no run. */
    private final JobReviews reviews;

    private final ActorRef<NoticePublisher.Message> notices;
    private final JobWatch watch = new JobWatch();
    private final List<Duty> duties;

    private Phase phase = new Phase.Opening();
    /** Whether anything has happened that may change the allocator's last decision. */
    private boolean queueChanged;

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
        this.runEvents = new RunJournalEvents(runs, clock);
        this.suspension = new RunSuspension(runs, timers);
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
        this.supervisor = new RunSupervisor(new SupervisorOwner(), runs, journal, settings, timers, clock);
        this.reviews = new JobReviews(launcher, runs, clock, context.getSelf());
        this.duties = listDuties();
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
                    if (phase instanceof Phase.Opening) {
                        return this;
                    }
                    reviews.onReviewed(phase.table(), reviewed);
                    return reconcile();
                })
                .onMessage(JobPlaces.Probed.class, probed -> {
                    // The answer to a probe may arrive after the scheduler has restarted.
                    queueChanged |= !(phase instanceof Phase.Opening) && places.onProbed(phase.table(), runs, probed);
                    return queueChanged ? reconcile() : this;
                })
                .onMessage(JobScheduler.Suspend.class, request -> {
                    supervisor.onShutdown();
                    suspension.onRequest(request);
                    return reconcile();
                })
                .onMessage(JobScheduler.ShuttingDown.class, shutdown -> {
                    supervisor.onShutdown();
                    return reconcile();
                })
                .onMessage(RunSuspension.TimedOut.class, timeout -> {
                    suspension.answer();
                    return this;
                })
                .onMessage(ActiveRuns.Updated.class, this::onUpdated)
                .onMessage(RunTerminated.class, gone -> {
                    supervisor.onTerminated(gone.actor(), gone.cause());
                    return reconcile();
                })
                .onMessage(RunSupervisor.RestartDue.class, due -> {
                    supervisor.onRestartDue(due);
                    return reconcile();
                })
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
            supervisor.onTakeover();
        } else if (message.answer() instanceof JobJournal.SnapshotDamaged damaged) {
            journal.onSnapshotDamaged(damaged.older());
        } else if (message.answer() instanceof JobJournal.SnapshotStored stored) {
            journal.onSnapshotStored(stored.event(), phase.table().deletedJobs());
        } else if (message.answer() instanceof JobJournal.Persisted persisted) {
            journal.onPersisted(persisted.lastEvent(), phase.table()).onCommit().run();
        }
        return reconcile();
    }

    private void onOpened(JobJournal.Opened opened) {
        JobTable previous = phase instanceof Phase.Opening ? null : phase.table();
        JobTable table = opened.table();
        phase = phase.opened(table);
        boolean requesterWaiting = journal.isRequesterWaiting();
        Write inDoubt = journal.onOpened(opened);
        // Requests are answered from the table, so it must not lack these events even for a moment.
        List<JobEvent> lost = recovery.onOpened(table, opened.hasGap(), previous);
        lost.forEach(table::apply);
        places.onRecordsLoaded(table);
        if (phase instanceof Phase.Serving) {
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
            journal.write(new Write(lost, () -> onRecovered(lost, List.of()), null, true));
        }
    }

    private Optional<Write> nextRecoveryWrite() {
        List<JobEvent> events = recovery.nextEvents();
        List<JobView> deleted = recoveredJobs(events)
                .filter(record -> record.live() == null && phase.table().find(new JobId(record.id())) != null)
                .map(record -> watch.deletedView(
                        phase.table().find(new JobId(record.id())),
                        record.deletion().files()))
                .toList();
        return Write.ifAny(events, () -> onRecovered(events, deleted));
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
        places.onRecordsLoaded(phase.table());
        recoveredJobs(events).map(record -> new JobId(record.id())).forEach(id -> {
            Job job = phase.table().find(id);
            if (job == null || !job.state().active() || job.state() == JobState.STOPPING) {
                runs.tell(id, job == null ? new RunCommand.Stop() : job.stopCommand());
            }
            watch.changed(id);
            reviews.onRunEnded(id);
        });
        queueChanged = true;
    }

    /** Jobs that must not resume by themselves are stopped first. */
    private void beginServing() {
        List<JobEvent> interruptions = phase.table().all().stream()
                .filter(job -> holdInterruptedJobs && !job.state().ended())
                .<JobEvent>map(job -> new JobEvent.Interrupted(
                        phase.table().fence(), clock.millis(), job.id().value()))
                .toList();
        if (!interruptions.isEmpty()) {
            journal.write(new Write(interruptions, () -> {}, null));
            return;
        }
        phase = new Phase.Serving(phase.table());
        requests.onJournalOpened(phase.table());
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
                && clock.millis() - phase.table().lastEventMs() >= JobEvent.Alive.INTERVAL_MS
                && !runs.jobs().isEmpty()) {
            journal.write(
                    new Write(List.of(new JobEvent.Alive(phase.table().fence(), clock.millis())), () -> {}, null));
        }
        boolean allocates = phase instanceof Phase.Serving && !suspension.hasBegun();
        if (allocates && journal.isStalled()) {
            allocator.announceWithoutJournal(phase.table());
        }
        recovery.onTick();
        if (allocates) {
            places.probe(phase.table(), runs, getContext().getSelf());
        }
        boolean timeDue = phase instanceof Phase.Serving
                && runEvents.nextTimeWrite(phase.table(), watch::changed).isPresent();
        boolean devicesDue = devices.onTick();
        boolean journalDue = !journal.ready() || !recovery.isIdle() || journal.isSnapshotDue(phase.table());
        return reviews.onTick() || devicesDue || timeDue || journalDue || queueChanged ? reconcile() : this;
    }

    private void publishNotice() {
        boolean opened = !(phase instanceof Phase.Opening);
        boolean serving = phase instanceof Phase.Serving;
        if (opened || !journal.accepting()) {
            notices.tell(new NoticePublisher.Changed(new SchedulerNotice(
                    getContext().getSystem().address().toString(),
                    journal.accepting(),
                    journal.outageReason(),
                    journal.sinceMs(),
                    serving ? phase.table().devices().report() : null,
                    new SchedulerNotice.Journal(
                            settings.database().redactedUrl(),
                            journal.latencyMs(),
                            opened ? phase.table().recovery() : null,
                            recovery.problems()),
                    serving ? phase.table().acknowledgements() : null)));
        }
    }

    // ---- reconciliation

    /**
     * A duty is asked only if those before it have nothing to write. So the journal has everything that the runs have
     * reported before a run is launched, and before workers are allocated.
     */
    private List<Duty> listDuties() {
        return List.of(
                table -> requests.nextWithdrawalWrite(),
                devices::nextWrite,
                table -> reviews.nextWrite(table, watch::changed),
                supervisor::nextStartsWrite,
                table -> runEvents.nextRegroupWrite(table, watch::changed),
                table -> runEvents.nextKindWrite(table, () -> queueChanged = true),
                table -> runEvents.nextTimeWrite(table, watch::changed),
                supervisor::nextEndsWrite,
                table -> runEvents.nextFirstStepsWrite(table, watch::changed),
                supervisor::nextRestartWrite,
                table -> {
                    supervisor.launchMissingRuns(table);
                    return Optional.empty();
                },
                this::nextAllocationWrite);
    }

    /** Starts the most urgent write. The journal is not ready while a write is in flight, so the later steps then wait. */
    private Behavior<Command> reconcile() {
        if (journal.isIdle()) {
            nextRecoveryWrite().ifPresent(journal::write);
        }
        if (journal.ready()) {
            places.nextMoves(phase.table(), watch::changed).ifPresent(journal::write);
        }
        if (journal.ready() && phase instanceof Phase.Comparing) {
            beginServing();
        }
        doDuties();
        while (journal.ready() && requests.hasWaiting()) {
            requests.handleNext();
            doDuties();
        }
        if (journal.ready() && !suspension.hasBegun() && journal.isSnapshotDue(phase.table())) {
            journal.writeSnapshot(phase.table());
        }
        if (isAtRest()) {
            suspension.answer();
        }
        return this;
    }

    private void doDuties() {
        for (Duty duty : duties) {
            if (journal.ready()) {
                duty.nextWrite(phase.table()).ifPresent(journal::write);
            }
        }
    }

    /** Whether no run is alive, and the journal and its witnesses have all results or cannot take them. */
    private boolean isAtRest() {
        return runs.liveJobs().isEmpty()
                && ((runs.jobs().isEmpty() && journal.ready() && recovery.areWitnessesCurrent())
                        || !journal.accepting());
    }

    private Optional<Write> nextAllocationWrite(JobTable table) {
        if (!queueChanged || suspension.hasBegun()) {
            return Optional.empty();
        }
        queueChanged = false;
        List<JobEvent> events = allocator.decide(table);
        supervisor.onAllocated(events);
        return Write.ifAny(events, () -> onAllocationCommitted(events));
    }

    private void onAllocationCommitted(List<JobEvent> events) {
        phase.table().active().forEach(job -> watch.changed(job.id()));
        for (JobEvent event : events) {
            watch.changed(new JobId(event.job()));
            if (event instanceof JobEvent.Judged judged && !judged.kept()) {
                requests.noteEndWithoutRun(phase.table().find(new JobId(event.job())), judged.cause());
            }
        }
        queueChanged = true;
    }

    // ---- requests

    private Behavior<Command> onChange(Change change) {
        if (suspension.hasBegun() && change instanceof JobScheduler.Acknowledge request) {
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

    // ---- runs

    private Behavior<Command> onUpdated(ActiveRuns.Updated updated) {
        devices.onUpdate(updated.update());
        RunSlot slot = runs.updated(updated);
        if (slot != null && updated.update() instanceof RunUpdate.Fenced fenced) {
            recovery.onFolderFence(updated.job(), fenced.fence(), slot.resumes());
            supervisor.onFenced(updated.job(), slot);
        } else if (slot != null) {
            if (updated.update() instanceof RunUpdate.Assessed assessed) {
                reviews.onAssessed(phase.table(), updated.job(), assessed.trust());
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

    private final class SupervisorOwner implements RunSupervisor.Owner {
        @Override
        public JobTable table() {
            return phase.table();
        }

        @Override
        public boolean isSuspending() {
            return suspension.hasBegun();
        }

        @Override
        public Logger log() {
            return getContext().getLog();
        }

        @Override
        public void onViewChanged(JobId job) {
            watch.changed(job);
        }

        @Override
        public void onRunLaunched() {
            queueChanged = true;
        }

        @Override
        public void onRunEnded(JobId job) {
            reviews.onRunEnded(job);
            watch.changed(job);
            queueChanged = true;
        }
    }

    // ---- watchers

    private Behavior<Command> onWatchers(Watchers next) {
        watch.watchers(next.actors(), phase.table().all().stream().map(Job::id).toList(), this::viewIfKnown);
        return this;
    }

    private JobView viewIfKnown(JobId id) {
        return phase.table().find(id) == null ? null : requests.view(id);
    }
}

package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.ReceiveBuilder;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalProtocol.Answered;
import org.steelworks.ops.jobs.eval.EvalProtocol.Ended;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Ready;
import org.steelworks.ops.jobs.eval.EvalProtocol.Report;
import org.steelworks.ops.jobs.eval.EvalProtocol.Why;
import org.steelworks.ops.jobs.eval.ProcessPool.One;
import org.steelworks.ops.run.files.CleaningEvents;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunNews;

/**
 * Base class of jobs that run their work in a {@link ProcessPool} across the cluster. It starts the processes, receives
 * their reports and handles their loss. Subclasses define and assign the work. Blocks on disk I/O, so spawn it on the
 * blocking dispatcher.
 */
abstract class ProcessPoolJob extends AbstractBehavior<ProcessPoolJob.Message> {
    /**
     * The job fails if more processes than this exit in a row without an answer, since the work is then the likely
     * cause.
     */
    static final int MOST_LOST = 8;

    private static final Duration LOOK = Duration.ofMillis(500);
    private static final long LOG_NS = Duration.ofSeconds(5).toNanos();

    interface Message {}

    private record Asked(RunCommand command) implements Message {}

    private record Hosts(Set<ActorRef<Order>> reachable) implements Message {}

    private record HostGone(ActorRef<Order> host) implements Message {}

    private record Told(Report report) implements Message {}

    private record Look() implements Message {}

    /** The constructor arguments that all subclasses share. */
    record Beginning(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            RunRequest request,
            CleaningEvents events,
            Consumer<RunNews> watcher,
            Clock clock) {}

    /** Creates the job, or throws if it cannot start. */
    interface Maker {
        ProcessPoolJob make(Beginning beginning) throws IOException;
    }

    /** An action that does file I/O. */
    interface Work {
        void run() throws IOException;
    }

    final RunRequest request;
    private final String who;
    private final Clock clock;
    private final CleaningEvents events;
    private final Consumer<RunNews> news;
    private final Supplier<ActorRef<Report>> ears;
    private Set<ActorRef<Order>> hosts = Set.of();
    /** Null while there is nothing to do. */
    private ProcessPool crew;

    private int crews;
    private Reason waiting = Reason.NONE;
    private int lost;
    private long told = -1;
    private long loggedNs = System.nanoTime();
    private boolean ended;

    /** Locks the job's folder and creates the job. Reports a failure to the scheduler. */
    static Behavior<RunCommand> launch(RunRequest request, Consumer<RunNews> watcher, Clock clock, Maker maker) {
        Behavior<Message> behavior = Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            CleaningEvents events = null;
            try {
                events = CleaningEvents.open(request.dir(), request.fence());
                return maker.make(new Beginning(context, timers, request, events, watcher, clock));
            } catch (IOException | RuntimeException e) {
                context.getLog().debug("job {} cannot start", request.job(), e);
                if (events != null) {
                    events.close();
                }
                request.replyTo().tell(new RunUpdate.Failed(0, Futures.message(e)));
                return Behaviors.empty();
            }
        }));
        return Behaviors.transformMessages(
                RunCommand.class, behavior, commands -> commands.match(RunCommand.class, Asked::new));
    }

    /** @param who the prefix of process event types, such as {@code evaluator} */
    ProcessPoolJob(Beginning beginning, String who) {
        super(beginning.context());
        ActorContext<Message> context = beginning.context();
        this.request = beginning.request();
        this.who = who;
        this.clock = beginning.clock();
        this.events = beginning.events();
        this.news = new RunLog(request.dir(), clock).andThen(events).andThen(beginning.watcher());
        this.ears = () -> context.spawnAnonymous(Behaviors.receiveMessage(report -> {
            context.getSelf().tell(new Told(report));
            return Behaviors.same();
        }));
        beginning.timers().startTimerWithFixedDelay(new Look(), LOOK);
    }

    /** Subscribes to the list of nodes that can host processes. */
    final void findHosts() {
        getContext()
                .getSystem()
                .receptionist()
                .tell(Receptionist.subscribe(
                        EvalProtocol.KEY,
                        getContext()
                                .messageAdapter(
                                        Receptionist.Listing.class,
                                        listing -> new Hosts(listing.getServiceInstances(EvalProtocol.KEY)))));
    }

    // ---- subclass hooks

    /** Called when a process has finished loading. {@code about} is the metadata that it reported. */
    abstract void onReady(One one, String about) throws IOException;

    abstract void onAnswered(One one, Answered answer) throws IOException;

    /** Assigns work to the process if it is idle. */
    abstract void order(One one);

    /** The unfinished part of the process's slice. */
    abstract Optional<SampleTracker.Slice> owed(One one);

    /** The number of unassigned slices. */
    abstract int open();

    /** Requeues the unfinished work of a lost process. */
    abstract void lost(One one);

    /** Called when no node can do the remaining work. */
    abstract void impossible(String reason);

    /** The number of finished units. */
    abstract long done();

    abstract void tell();

    /** The waiting reason to report if nodes exist but none runs a process. */
    abstract Reason full();

    /** How many processes may run at a time. */
    int mostProcesses() {
        return request.recipe().spec().cluster().maxWorkers();
    }

    /** Called periodically while there is no pool. */
    void idle() {}

    /** Whether the job is finishing and no longer needs its pool. */
    boolean closing() {
        return false;
    }

    /** Called with the result when the job ends. */
    void onEnd(RunUpdate result, boolean goesOn) {}

    /** Releases resources when the actor stops. */
    void close() throws IOException {}

    // ---- processes

    /** Creates a new process pool for the recipe. */
    final void hire(Supplier<String> recipe) {
        lost = 0;
        crews++;
        crew = new ProcessPool(
                request.job() + "-" + request.fence() + "-" + crews, recipe, mostProcesses(), ears, request.confined());
        crew.hosts(hosts);
    }

    final void dismiss() {
        if (crew != null) {
            crew.all().forEach(one -> getContext().stop(one.ear()));
        }
    }

    /** Discards the pool while there is no work. */
    final void rest() {
        crew = null;
    }

    final void joined(One one, Reason sentence) {
        crew.ready(one);
        say(who + "_joined", one.node(), sentence);
        order(one);
    }

    final void assign(One one, SampleTracker.Slice slice) {
        crew.order(one, slice);
    }

    /** Resets the count of consecutively lost processes. */
    final void progressed() {
        lost = 0;
    }

    /** Counts a process that exited without an answer, and returns whether the limit is exceeded. */
    final boolean tooManyLost() {
        return ++lost > MOST_LOST;
    }

    final void refused(One one, String reason) {
        getContext().stop(one.ear());
        boolean worked = owed(one).isPresent();
        lost(one);
        if (worked && tooManyLost()) {
            fail(lost + " processes in a row failed without a result, the last because " + reason);
            return;
        }
        if (crew.refused(one, reason)) {
            say(who + "_refused", one.node(), reason);
        }
        if (crew.allRefuse()) {
            impossible(reason);
        }
    }

    /** The reason of each node that refused a process. */
    final Collection<String> refusals() {
        return crew.refusals();
    }

    private void drop(One one, String reason) {
        crew.drop(one);
        getContext().stop(one.ear());
        lost(one);
        say(who + "_lost", one.node(), reason);
    }

    // ---- messages

    /** The message handlers, which subclasses may extend. */
    ReceiveBuilder<Message> messages() {
        return newReceiveBuilder()
                .onMessage(Asked.class, this::onAsked)
                .onMessage(Hosts.class, this::onHosts)
                .onMessage(HostGone.class, this::onHostGone)
                .onMessage(Told.class, this::onTold)
                .onMessage(Look.class, this::onLook)
                .onSignal(PostStop.class, this::onPostStop);
    }

    @Override
    public final Receive<Message> createReceive() {
        return messages().build();
    }

    private Behavior<Message> onAsked(Asked asked) {
        if (RunCommand.isEnd(asked.command()) && !ended) {
            say("stopped", "", ReasonCode.WORK_STOPPED.of());
            end(new RunUpdate.Stopped(done()), asked.command() instanceof RunCommand.Suspend);
        }
        return this;
    }

    private Behavior<Message> onHosts(Hosts hosts) {
        this.hosts = hosts.reachable();
        if (crew != null) {
            crew.hosts(this.hosts);
        }
        return this;
    }

    private Behavior<Message> onHostGone(HostGone gone) {
        if (crew != null) {
            crew.gone(gone.host()).forEach(one -> drop(one, "its node left the cluster"));
        }
        return this;
    }

    private Behavior<Message> onTold(Told message) {
        Report report = message.report();
        One one = crew == null ? null : crew.find(report.process());
        if (one == null || ended || closing()) {
            return this;
        }
        if (report instanceof Ready ready) {
            if (!one.ready()) {
                guarded(() -> onReady(one, ready.about()));
            }
        } else if (report instanceof Answered answer) {
            guarded(() -> onAnswered(one, answer));
        } else if (report instanceof Ended end) {
            onEnded(one, end);
        }
        return this;
    }

    private void onEnded(One one, Ended end) {
        if (end.why() == Why.BUSY || (end.why() == Why.UNFIT && crew.outdated(one))) {
            crew.busy(one);
            getContext().stop(one.ear());
            lost(one);
        } else if (end.why() == Why.UNFIT) {
            refused(one, end.reason());
        } else {
            boolean tooMany = tooManyLost();
            drop(one, end.reason());
            if (tooMany) {
                fail(lost + " processes in a row exited without a result, the last because " + end.reason());
            }
        }
    }

    private Behavior<Message> onLook(Look look) {
        if (ended) {
            return this;
        }
        if (crew == null) {
            idle();
            return this;
        }
        if (!closing()) {
            crew.all().stream().filter(One::ready).forEach(this::order);
        }
        if (!closing() && !ended && crew != null) {
            long nowNs = System.nanoTime();
            crew.repeat(nowNs, this::owed);
            crew.grow(nowNs, open()).forEach(host -> getContext().watchWith(host, new HostGone(host)));
            await(crew.obstacle(full()));
        }
        if (!ended) {
            tell();
        }
        return this;
    }

    // ---- reporting

    final void await(Reason obstacle) {
        if (!obstacle.equals(waiting)) {
            waiting = obstacle;
            request.replyTo().tell(new RunUpdate.Waiting(obstacle));
        }
    }

    /** Reports progress to the scheduler, and at intervals to the log. */
    final void tell(long done, long total, String sentence) {
        if (done != told) {
            told = done;
            request.replyTo().tell(new RunUpdate.Cleaned(done, total, null, Reason.NONE));
            if (System.nanoTime() - loggedNs >= LOG_NS) {
                loggedNs = System.nanoTime();
                say(RunNews.Told.PROGRESS, "", sentence);
            }
        }
    }

    final void say(String type, String node, String text) {
        say(type, node, Reason.plain(text));
    }

    final void say(String type, String node, Reason sentence) {
        news.accept(new RunNews.Told(new RunId(request.job().value()), clock.instant(), type, node, sentence));
    }

    // ---- shutdown

    final void guarded(Work work) {
        try {
            work.run();
        } catch (IOException | FormatException e) {
            fail("the folder " + request.dir() + " cannot be used: " + e.getMessage()
                    + "; repair it, then resume the job: finished work is kept");
        }
    }

    final boolean ended() {
        return ended;
    }

    final void fail(String text) {
        fail(Reason.plain(text));
    }

    final void fail(Reason reason) {
        if (!ended) {
            say("failed", "", reason);
            end(new RunUpdate.Failed(done(), reason));
        }
    }

    final void end(RunUpdate result) {
        end(result, false);
    }

    /** @param goesOn whether another node resumes the job immediately */
    private void end(RunUpdate result, boolean goesOn) {
        ended = true;
        dismiss();
        onEnd(result, goesOn);
        request.replyTo().tell(result);
    }

    private Behavior<Message> onPostStop(PostStop signal) {
        try (events) {
            close();
        } catch (IOException e) {
            getContext().getLog().error("the files of job {} cannot be closed: {}", request.job(), e.toString(), e);
        }
        return this;
    }
}

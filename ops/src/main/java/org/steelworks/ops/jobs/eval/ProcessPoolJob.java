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
 * A job whose work is done by processes on the cluster's machines, an {@link ProcessPool}: it has them started, hears of them, and
 * makes good what is lost with one. What the work is, and who gets which of it, is the subclass's affair. Blocks on the disk:
 * spawn on the blocking dispatcher.
 */
abstract class ProcessPoolJob extends AbstractBehavior<ProcessPoolJob.Message> {
    /** Processes that may end in a row without an answer, before the work is taken to be what ends them. */
    static final int MOST_LOST = 8;

    private static final Duration LOOK = Duration.ofMillis(500);
    private static final long LOG_NS = Duration.ofSeconds(5).toNanos();

    /** What such a job hears. */
    interface Message {}

    private record Asked(RunCommand command) implements Message {}

    private record Hosts(Set<ActorRef<Order>> reachable) implements Message {}

    private record HostGone(ActorRef<Order> host) implements Message {}

    private record Told(Report report) implements Message {}

    private record Look() implements Message {}

    /** What every such job begins with. */
    record Beginning(
            ActorContext<Message> context,
            TimerScheduler<Message> timers,
            RunRequest request,
            CleaningEvents events,
            Consumer<RunNews> watcher,
            Clock clock) {}

    /** Makes the job, or says why there can be none. */
    interface Maker {
        ProcessPoolJob make(Beginning beginning) throws IOException;
    }

    /** What may fail for the disk's sake. */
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

    /** Takes the job's folder and makes the job; where that fails, the scheduler hears why. */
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

    /** @param who what one of the processes is called in the names of events */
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

    /** Listens for nodes that can have processes. */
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

    // ---- what the work is

    /** The process has what it needs, and says so in {@code about}. */
    abstract void onReady(One one, String about) throws IOException;

    abstract void onAnswered(One one, Answered answer) throws IOException;

    /** Gives the process more to do, where it has nothing. */
    abstract void order(One one);

    /** What the process still owes. */
    abstract Optional<SampleTracker.Slice> owed(One one);

    /** Pieces of work that nobody has. */
    abstract int open();

    /** Others have to do what the process owed. */
    abstract void lost(One one);

    /** No node can do what is left, for this reason. */
    abstract void impossible(String reason);

    /** Units that are done. */
    abstract long done();

    /** Tells how far the work is. */
    abstract void tell();

    /** What the job waits for where there are nodes, but none has a process, a sentence. */
    abstract Reason full();

    /** How many processes may run at a time. */
    int mostProcesses() {
        return request.recipe().spec().cluster().maxWorkers();
    }

    /** Called now and then while there is no crew. */
    void idle() {}

    /** Whether processes are wanted no more although there is a crew. */
    boolean closing() {
        return false;
    }

    /** The job ends with this result. */
    void onEnd(RunUpdate result, boolean goesOn) {}

    /** Gives up what is held. */
    void close() throws IOException {}

    // ---- processes

    /** Begins work of this recipe with new processes. */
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

    /** There is nothing to do at present. */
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

    /** Something came of the work. */
    final void progressed() {
        lost = 0;
    }

    /** Counts an end without an answer; whether there were too many. */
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

    /** Why nodes cannot have a process, one sentence for each. */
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

    /** Further messages are added to these. */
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

    // ---- what others hear

    final void await(Reason obstacle) {
        if (!obstacle.equals(waiting)) {
            waiting = obstacle;
            request.replyTo().tell(new RunUpdate.Waiting(obstacle));
        }
    }

    /** Tells the scheduler how far the job is, and the log now and then. */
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

    // ---- the end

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

    /** @param goesOn whether another node goes on with the job at once */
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

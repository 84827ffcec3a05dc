package org.steelworks.data.clean.actor;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.read.unit.DurableStore;

/**
 * Runs preprocessing units and duplicate search tasks on a data node. Each node with the role {@code data} registers
 * one host with Pekko's receptionist.
 *
 * <p>{@link Do} is idempotent: an attempt runs at most once, and a repeated request gets the stored result. If the
 * requester terminates, the attempt is aborted and discarded.
 *
 * <p>To bound memory, the host rejects requests once it runs as many units as it has threads. That limit is at least
 * {@value #MIN_CONCURRENT_UNITS}.
 */
public final class UnitHost extends AbstractBehavior<UnitHost.Command> {
    /** The receptionist key of all hosts in the cluster. */
    public static final ServiceKey<Command> KEY = ServiceKey.create(Command.class, "unit-hosts");

    /** With two units in progress, one unit's I/O overlaps with the other's computation. */
    private static final int MIN_CONCURRENT_UNITS = 2;

    private static final int CACHED_RECIPES = 4;
    private static final Duration IDLE_CHECK_INTERVAL = Duration.ofMinutes(1);

    /** A message to a host. */
    public sealed interface Command permits Do, Reported, Checked, UnitStopped, RequesterTerminated, IdleCheck {}

    /** Requests an attempt. Reports go to {@code replyTo}. */
    record Do(UnitOrder order, ActorRef<UnitReport> replyTo) implements Command, WireMessage {}

    private record Reported(UnitReport report) implements Command {}

    /** The result of validating a request: either the recipe to run or the rejection reason. */
    private record Checked(String attempt, OperatorRecipe recipe, String obstacle) implements Command {}

    private record UnitStopped(String attempt) implements Command {}

    private record RequesterTerminated(String attempt) implements Command {}

    private record IdleCheck() implements Command {}

    /** An attempt whose requester is still alive. */
    private static final class Attempt {
        private final Do order;
        private Runnable abort = () -> {};
        private UnitReport end;
        private volatile boolean abandoned;

        Attempt(Do order) {
            this.order = order;
        }

        void abandon() {
            abandoned = true;
            abort.run();
        }
    }

    private final int threads;
    /** Null if units run in this process. */
    private final UnitProcesses processes;

    private final LongSupplier nanoClock;
    private final ExecutorService executor;
    private final Executor blockingExecutor;
    private final ActorRef<UnitReport> reports;
    private final RecipeCache recipes = new RecipeCache(CACHED_RECIPES);
    private final Map<String, Attempt> attempts = new HashMap<>();
    /** Attempts that use memory and threads, including abandoned ones that have not stopped yet. */
    private final Set<String> running = new HashSet<>();

    private boolean idle;

    /**
     * Creates a host that runs units in child processes, and so opens no input or model files itself. If
     * {@code processes} is null, units run in this process.
     *
     * @param threads the number of operator threads. Streams run on the blocking dispatcher.
     */
    public static Behavior<Command> create(int threads, UnitProcesses processes) {
        return Behaviors.setup(context ->
                Behaviors.withTimers(timers -> new UnitHost(context, timers, threads, processes, System::nanoTime)));
    }

    /**
     * Supervises a host. A failed host is replaced by a new actor instead of being restarted, so that its watchers see
     * the termination and no attempt runs twice.
     */
    public static Behavior<Void> supervised(Behavior<Command> host, Props props) {
        return Behaviors.setup(context -> {
            context.watch(context.spawnAnonymous(host, props));
            return Behaviors.receive(Void.class)
                    .onSignal(Terminated.class, ended -> {
                        context.getLog().error("the unit host of this node failed and is replaced");
                        context.watch(context.spawnAnonymous(host, props));
                        return Behaviors.same();
                    })
                    .build();
        });
    }

    private UnitHost(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            int threads,
            UnitProcesses processes,
            LongSupplier nanoClock) {
        super(context);
        this.threads = threads;
        this.processes = processes;
        this.nanoClock = nanoClock;
        this.executor = CleaningThreads.start(threads);
        this.blockingExecutor = context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
        this.reports = context.messageAdapter(UnitReport.class, Reported::new);
        timers.startTimerWithFixedDelay(new IdleCheck(), IDLE_CHECK_INTERVAL);
        context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Do.class, this::onRunUnit)
                .onMessage(Checked.class, this::onChecked)
                .onMessage(Reported.class, this::onReported)
                .onMessage(UnitStopped.class, this::onUnitStopped)
                .onMessage(RequesterTerminated.class, this::onRequesterTerminated)
                .onMessage(IdleCheck.class, this::onIdleCheck)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    private Behavior<Command> onRunUnit(Do request) {
        String attempt = request.order().attempt();
        Attempt existing = attempts.get(attempt);
        if (existing != null) {
            if (existing.end != null) {
                request.replyTo().tell(existing.end);
            }
            return this;
        }
        if (running.size()
                >= Math.max(
                        MIN_CONCURRENT_UNITS,
                        processes == null ? threads : Math.min(threads, processes.parallelism()))) {
            request.replyTo()
                    .tell(new UnitReport.Returned(
                            attempt, UnitReport.Why.BUSY, "it has " + running.size() + " units in progress"));
            return this;
        }
        attempts.put(attempt, new Attempt(request));
        running.add(attempt);
        getContext().watchWith(request.replyTo(), new RequesterTerminated(attempt));
        if (processes != null) {
            startInChild(attempts.get(attempt));
            return this;
        }
        getContext()
                .pipeToSelf(
                        CompletableFuture.supplyAsync(() -> recipes.check(request.order()), blockingExecutor),
                        (checked, failure) -> failure == null
                                ? new Checked(attempt, checked.recipe(), checked.rejectionReason())
                                : new Checked(attempt, null, FailureText.of(failure)));
        return this;
    }

    private void startInChild(Attempt attempt) {
        UnitOrder order = attempt.order.order();
        String attemptId = order.attempt();
        // Processes cannot share a thread pool, so each unit is given a fixed thread count when it starts.
        int unitThreads = (threads + running.size() - 1) / running.size();
        getContext()
                .pipeToSelf(
                        processes.start(
                                new UnitWork(order, unitThreads),
                                bytes -> reports.tell(new UnitReport.Read(attemptId, bytes)),
                                () -> attempt.abandoned),
                        (result, failure) -> new Reported(
                                failure == null
                                        ? result.report(attemptId)
                                        : new UnitReport.Failed(attemptId, FailureText.of(failure))));
    }

    private Behavior<Command> onChecked(Checked checked) {
        Attempt attempt = attempts.get(checked.attempt());
        if (attempt == null) {
            running.remove(checked.attempt());
        } else if (checked.obstacle() != null) {
            running.remove(checked.attempt());
            end(attempt, new UnitReport.Returned(checked.attempt(), UnitReport.Why.UNFIT, checked.obstacle()));
        } else if (attempt.order.order().search() != null) {
            attempt.abort = attempt.order
                    .order()
                    .searchWork(checked.recipe(), Math.max(MIN_CONCURRENT_UNITS, threads))
                    .start(reports);
        } else {
            UnitOrder order = attempt.order.order();
            PrepareFlow flow = new PrepareFlow(
                    order.plan(checked.recipe(), threads), order.unitFolder(), new DurableStore(), executor, nanoClock);
            attempt.abort = flow::abort;
            ActorRef<UnitActor.Command> unit =
                    getContext().spawnAnonymous(UnitActor.create(flow, order.unit(), checked.attempt(), reports));
            getContext().watchWith(unit, new UnitStopped(checked.attempt()));
        }
        return this;
    }

    private Behavior<Command> onReported(Reported reported) {
        Attempt attempt = attempts.get(reported.report().attempt());
        if (reported.report() instanceof UnitReport.Read) {
            if (attempt != null) {
                attempt.order.replyTo().tell(reported.report());
            }
            return this;
        }
        // Free the slot before the requester receives the result and sends the next request.
        running.remove(reported.report().attempt());
        if (attempt != null) {
            end(attempt, reported.report());
        }
        return this;
    }

    private static void end(Attempt attempt, UnitReport report) {
        attempt.end = report;
        attempt.order.replyTo().tell(report);
    }

    private Behavior<Command> onUnitStopped(UnitStopped stopped) {
        running.remove(stopped.attempt());
        Attempt attempt = attempts.get(stopped.attempt());
        if (attempt != null && attempt.end == null) {
            end(
                    attempt,
                    new UnitReport.Failed(stopped.attempt(), "its actor ended without a result, see the node's log"));
        }
        return this;
    }

    private Behavior<Command> onRequesterTerminated(RequesterTerminated terminated) {
        Attempt attempt = attempts.remove(terminated.attempt());
        if (attempt != null && attempt.end == null) {
            getContext().getLog().info("attempt {} is abandoned: its coordinator is gone", terminated.attempt());
            attempt.abandon();
        }
        return this;
    }

    private Behavior<Command> onIdleCheck(IdleCheck check) {
        if (idle && running.isEmpty()) {
            recipes.clear();
        }
        idle = running.isEmpty();
        return this;
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        attempts.values().forEach(Attempt::abandon);
        executor.shutdown();
        return this;
    }
}

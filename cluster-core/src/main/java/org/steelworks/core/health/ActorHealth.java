package org.steelworks.core.health;

import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Extension;
import org.apache.pekko.actor.typed.ExtensionId;
import org.apache.pekko.actor.typed.MailboxSelector;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.jspecify.annotations.Nullable;

/**
 * Collects the statistics of an actor system's monitored actors. Wrap a behaviour with {@link #monitored}
 * <em>inside</em> its supervision, and spawn it with {@link #props} or {@link #blockingProps}. Thread-safe.
 */
public final class ActorHealth implements Extension {
    private static final String MAILBOX = "steel.counted-mailbox";
    private static final ExtensionId<ActorHealth> ID = new ExtensionId<>() {
        @Override
        public ActorHealth createExtension(ActorSystem<?> system) {
            return new ActorHealth();
        }
    };

    private final Map<String, ActorStats> statsByPath = new ConcurrentHashMap<>();

    private ActorHealth() {}

    public static ActorHealth of(ActorSystem<?> system) {
        return ID.apply(system);
    }

    /** The props that give a monitored actor a counted mailbox. */
    public static Props props() {
        return MailboxSelector.fromConfig(MAILBOX);
    }

    /** Like {@link #props}, on the blocking dispatcher. */
    public static Props blockingProps() {
        return DispatcherSelector.blocking().withMailboxFromConfig(MAILBOX);
    }

    /**
     * Wraps a behaviour with monitoring. The actor belongs to the job of its nearest monitored ancestor, if there is one.
     *
     * @param role a display label with few distinct values
     */
    public static <T> Behavior<T> monitored(String role, Behavior<T> behavior) {
        return Behaviors.intercept(() -> new Probe<>(role, null), behavior);
    }

    /** Monitors an actor that works for one job. */
    public static <T> Behavior<T> monitored(String role, String job, Behavior<T> behavior) {
        return Behaviors.intercept(() -> new Probe<>(role, job), behavior);
    }

    public Collection<ActorStats> all() {
        return statsByPath.values();
    }

    /** Forgets an actor that has terminated. Returns false if another actor has its path by now. */
    public boolean remove(ActorStats stats) {
        return statsByPath.remove(stats.path(), stats);
    }

    /** A restarted actor keeps its statistics. A new actor with the same path does not. */
    private ActorStats statsOf(ActorRef<?> actor, String role, @Nullable String job) {
        String path = actor.path().toStringWithoutAddress();
        ActorStats known = statsByPath.get(path);
        if (known != null && known.actor().equals(actor)) {
            return known;
        }
        ActorStats stats = new ActorStats(actor, role, job == null ? jobOfAncestor(path) : job);
        statsByPath.put(path, stats);
        return stats;
    }

    private @Nullable String jobOfAncestor(String path) {
        for (int end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
            ActorStats ancestor = statsByPath.get(path.substring(0, end));
            if (ancestor != null) {
                return ancestor.job();
            }
        }
        return null;
    }

    private static final class Probe<T> extends BehaviorInterceptor<T, T> {
        private final String role;
        private final @Nullable String job;
        private @Nullable ActorStats stats;

        // An actor's private messages count too, so every class is intercepted.
        @SuppressWarnings("unchecked")
        Probe(String role, @Nullable String job) {
            super((Class<T>) Object.class);
            this.role = role;
            this.job = job;
        }

        private ActorStats stats(TypedActorContext<T> context) {
            if (stats == null) {
                stats = of(context.asJava().getSystem())
                        .statsOf(context.asJava().getSelf(), role, job);
            }
            return stats;
        }

        @Override
        public Behavior<T> aroundStart(TypedActorContext<T> context, PreStartTarget<T> target) {
            Behavior<T> next = reportingFailure(stats(context), () -> target.start(context));
            stats(context).onStarted();
            return next;
        }

        @Override
        public Behavior<T> aroundReceive(TypedActorContext<T> context, T message, ReceiveTarget<T> target) {
            stats(context).onMessage();
            Behavior<T> next = reportingFailure(stats(context), () -> target.apply(context, message));
            stats(context).onHandled();
            return next;
        }

        @Override
        public Behavior<T> aroundSignal(TypedActorContext<T> context, Signal signal, SignalTarget<T> target) {
            return reportingFailure(stats(context), () -> target.apply(context, signal));
        }

        private Behavior<T> reportingFailure(ActorStats actor, Supplier<Behavior<T>> step) {
            try {
                return step.get();
            } catch (Exception e) {
                // Handlers may throw checked exceptions, which Pekko's interfaces do not declare.
                actor.onFailed(e);
                throw e;
            }
        }
    }
}

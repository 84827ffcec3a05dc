package org.steelworks.ops.platform.health;

import java.time.Clock;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.MailboxSelector;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Collects message counts, processing times and failures of one node's actors. Wrap a behaviour with {@link #monitored}
 * <em>inside</em> its supervision, and spawn it with {@link #props}. An
 * {@link org.steelworks.ops.node.status.ActorHealthReporter} publishes the results to the status boards. Use one
 * instance per actor system. Thread-safe.
 */
public final class ActorHealth {
    /** The mailbox's configuration path, for monitored actors that need to combine it with other props. */
    public static final String MAILBOX = "steel.counted-mailbox";

    /** An actor counts as busy once a single message has taken this long. */
    static final Duration BUSY_AFTER = Duration.ofSeconds(1);

    private final String node;
    private final Clock clock;
    private final Map<String, ActorStats> statsByPath = new ConcurrentHashMap<>();

    public ActorHealth(String node, Clock clock) {
        this.node = node;
        this.clock = clock;
    }

    /** The props that give a monitored actor a counted mailbox. */
    public static Props props() {
        return MailboxSelector.fromConfig(MAILBOX);
    }

    /**
     * Wraps a behaviour with monitoring.
     *
     * @param type its message type
     * @param role a display label with few distinct values
     */
    public <T> Behavior<T> monitored(Class<T> type, String role, Behavior<T> behavior) {
        return Behaviors.intercept(() -> new Probe<>(type, role), behavior);
    }

    public Map<String, ActorStats> statsByPath() {
        return statsByPath;
    }

    /** One actor's statistics, kept across its restarts. */
    public final class ActorStats {
        private final String role;
        private volatile long messageStartMs;
        private volatile long lastMessageMs;
        private volatile int restarts;
        private volatile String failure;
        private volatile boolean failed;
        private volatile boolean stopped;
        private volatile long handled;
        private volatile long busyNs;
        private long messageStartNs;

        private ActorStats(String role) {
            this.role = role;
        }

        public boolean stopped() {
            return stopped;
        }

        public ActorView view(String path, int mailbox, long oldestMs) {
            return new ActorView(
                    path,
                    role,
                    node,
                    state(),
                    mailbox,
                    restarts,
                    lastMessageMs,
                    failure,
                    oldestMs,
                    handled,
                    busyNs / 1e9);
        }

        private ActorView.State state() {
            if (stopped) {
                return failed ? ActorView.State.FAILED : ActorView.State.STOPPED;
            }
            if (failed) {
                return ActorView.State.RESTARTING;
            }
            long since = messageStartMs;
            return since != 0 && clock.millis() - since > BUSY_AFTER.toMillis()
                    ? ActorView.State.BUSY
                    : ActorView.State.RUNNING;
        }

        private void begin() {
            messageStartMs = clock.millis();
            messageStartNs = System.nanoTime();
        }

        // Single writer: an actor never runs on two threads at once.
        @SuppressWarnings("NonAtomicVolatileUpdate")
        private void end() {
            handled++;
            busyNs += System.nanoTime() - messageStartNs;
            messageStartMs = 0;
            lastMessageMs = clock.millis();
        }

        private void fail(Throwable cause) {
            messageStartMs = 0;
            failed = true;
            failure = cause.toString();
        }

        // Single writer: an actor never runs on two threads at once.
        @SuppressWarnings("NonAtomicVolatileUpdate")
        private void started() {
            stopped = false;
            if (failed) {
                failed = false;
                restarts++;
            }
        }
    }

    private final class Probe<T> extends BehaviorInterceptor<T, T> {
        private final String role;

        Probe(Class<T> type, String role) {
            super(type);
            this.role = role;
        }

        private ActorStats stats(TypedActorContext<T> context) {
            String path = context.asJava().getSelf().path().toStringWithoutAddress();
            return statsByPath.computeIfAbsent(path, key -> new ActorStats(role));
        }

        @Override
        public Behavior<T> aroundStart(TypedActorContext<T> context, PreStartTarget<T> target) {
            ActorStats stats = stats(context);
            try {
                Behavior<T> next = target.start(context);
                stats.started();
                return next;
            } catch (RuntimeException e) {
                stats.fail(e);
                throw e;
            }
        }

        @Override
        public Behavior<T> aroundReceive(TypedActorContext<T> context, T message, ReceiveTarget<T> target) {
            ActorStats stats = stats(context);
            stats.begin();
            try {
                Behavior<T> next = target.apply(context, message);
                stats.end();
                return next;
            } catch (RuntimeException e) {
                stats.fail(e);
                throw e;
            }
        }

        @Override
        public Behavior<T> aroundSignal(TypedActorContext<T> context, Signal signal, SignalTarget<T> target) {
            ActorStats stats = stats(context);
            if (signal instanceof PostStop) {
                stats.stopped = true;
            }
            try {
                return target.apply(context, signal);
            } catch (RuntimeException e) {
                stats.fail(e);
                throw e;
            }
        }
    }
}

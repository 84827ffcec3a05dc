package org.steelworks.ops.run.episode;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.ops.run.episode.ActionFailures.History;
import org.steelworks.ops.run.episode.EnvironmentFault.Kind;

/**
 * An environment on an OpenEnv server. A batch holds one WebSocket for each episode, and releases all of them before it
 * waits or ends. {@link OpenEnvRetryRule} decides what follows a fault. Only {@link #close} may be called from another
 * thread.
 */
public final class OpenEnv implements Environment {
    private final OpenEnvServer server;
    private final OpenEnvLimits limits;
    private final OpenEnvWaits waits;
    private final String fields;
    private final ActionFailures failures = new ActionFailures();
    private final Set<String> hiddenSolutions = new TreeSet<>();
    private volatile List<OpenEnvSocket> sockets = List.of();

    /** The actions of a server without tools, once they are known. */
    private @Nullable ActionSpace schemaActions;

    private Duration longestBatch = Duration.ZERO;
    private boolean hasUnequalOpenings;

    private OpenEnv(
            EnvironmentSpec spec, Consumer<Reason> onWait, OpenEnvLimits limits, Map<String, String> variables) {
        this.server = new OpenEnvServer(spec.url(), variables, limits);
        this.limits = limits;
        this.waits = new OpenEnvWaits(server.toString(), limits, onWait);
        this.fields = spec.observation();
    }

    /**
     * Returns a client, and contacts nothing.
     *
     * @param onWait learns why the client waits, and gets an empty reason when it continues
     * @throws RewardFailed if the URL is invalid
     */
    public static Environment connect(EnvironmentSpec spec, Consumer<Reason> onWait) {
        return connect(spec, onWait, OpenEnvLimits.of(System.getenv()), System.getenv());
    }

    /** @param variables those that name proxies and certificate authorities */
    public static Environment connect(
            EnvironmentSpec spec, Consumer<Reason> onWait, OpenEnvLimits limits, Map<String, String> variables) {
        return new OpenEnv(spec, onWait, limits, variables);
    }

    @Override
    public <T> T play(List<Start> starts, Function<Sessions, T> attempt, Runnable onProgress) {
        record Batch<R>(R result, List<History> histories) {}
        Supplier<Batch<T>> batch = () -> {
            OpenEnvSessions sessions = begin(starts, onProgress);
            waits.announce(Reason.NONE);
            compareOpenings(starts, sessions.openings());
            sessions.hiddenSolutions().forEach(hiddenSolutions::add);
            return new Batch<>(attempt.apply(sessions), sessions.histories());
        };
        return retry(
                starts.size(),
                () -> {
                    Batch<T> played = withSockets(starts.size(), batch, onProgress);
                    requireOnlyBadMoves(played.histories(), onProgress);
                    return played.result();
                },
                onProgress);
    }

    private OpenEnvSessions begin(List<Start> starts, Runnable onProgress) {
        OpenEnvSessions sessions = new OpenEnvSessions(sockets, waits, fields, onProgress);
        schemaActions = sessions.begin(starts, schemaActions, server);
        return sessions;
    }

    /** Throws an {@link EnvironmentFault} if a batch's failed actions show a broken server. */
    private void requireOnlyBadMoves(List<History> batch, Runnable onProgress) {
        for (History control : failures.onBatch(batch)) {
            Supplier<History> again = () -> {
                OpenEnvSessions sessions = begin(List.of(control.start()), onProgress);
                sessions.step(List.of(control.actions()));
                return sessions.histories().getFirst();
            };
            ActionFailures.brokenBy(control, retry(1, () -> withSockets(1, again, onProgress), onProgress), batch)
                    .ifPresent(error -> {
                        throw new EnvironmentFault(
                                Kind.BROKEN,
                                "failed for an action that it took before: '" + EnvironmentFault.quote(error) + "'");
                    });
        }
        if (failures.hasOnlyManyFailures()) {
            throw new EnvironmentFault(Kind.BROKEN, failedForEveryAction());
        }
    }

    @Override
    public void requireWorking() {
        if (failures.hasOnlyFailedEpisodes()) {
            throw new RewardFailed("the environment " + server + " " + failedForEveryAction()
                    + "; look at the server's log, or start from a model that makes a valid move");
        }
    }

    private String failedForEveryAction() {
        return "failed for every action, first with '" + failures.firstError() + "'";
    }

    /** A server states its capacity only when it is full, so this opens the sessions. It starts no episode. */
    @Override
    public int capacity(int wanted, Runnable onProgress) {
        Supplier<Integer> admitted = () -> waits.all(
                        sockets.stream()
                                .map(socket -> socket.ask("state", null))
                                .toList(),
                        "state",
                        onProgress)
                .size();
        return retry(
                wanted,
                () -> {
                    try {
                        return withSockets(wanted, admitted, onProgress);
                    } catch (EnvironmentFault fault) {
                        if (fault.kind() != Kind.FULL) {
                            throw fault;
                        }
                        return Math.max(1, Math.min(wanted, fault.capacity()));
                    }
                },
                onProgress);
    }

    private <T> T retry(int episodes, Supplier<T> attempt, Runnable onProgress) {
        int broken = 0;
        boolean wasSilent = false;
        int streak = 0;
        long streakStartNs = 0;
        Kind previous = null;
        try {
            while (true) {
                long startNs = System.nanoTime();
                try {
                    T result = attempt.get();
                    longestBatch = OpenEnvLimits.max(longestBatch, since(startNs));
                    return result;
                } catch (EnvironmentFault fault) {
                    // A proxy may alternate between both kinds during one outage.
                    Kind kind = fault.kind() == Kind.REFUSED ? Kind.UNREACHABLE : fault.kind();
                    streak = kind == previous ? streak + 1 : 1;
                    streakStartNs = kind == previous ? streakStartNs : System.nanoTime();
                    broken += kind == Kind.BROKEN || kind == Kind.SILENT ? 1 : 0;
                    wasSilent |= kind == Kind.SILENT;
                    previous = kind;
                    pauseOrFail(
                            new OpenEnvRetryRule.Facts(
                                    fault,
                                    episodes,
                                    broken,
                                    wasSilent,
                                    streak,
                                    since(streakStartNs),
                                    since(startNs),
                                    longestBatch),
                            onProgress);
                }
            }
        } finally {
            waits.announce(Reason.NONE);
        }
    }

    private static Duration since(long startNs) {
        return Duration.ofNanos(System.nanoTime() - startNs);
    }

    private void pauseOrFail(OpenEnvRetryRule.Facts facts, Runnable onProgress) {
        OpenEnvRetryRule.Decision decision = OpenEnvRetryRule.decide(
                facts, limits, ThreadLocalRandom.current().nextDouble());
        if (decision instanceof OpenEnvRetryRule.Fail failure) {
            throw new RewardFailed("the environment " + server + " " + failure.problem());
        }
        if (facts.fault().kind() == Kind.FULL) {
            waits.announce(ReasonCode.ENVIRONMENT_FULL.of(server, facts.episodes()));
        } else {
            // Another program may answer after a restart.
            schemaActions = null;
            waits.announce(
                    ReasonCode.ENVIRONMENT_RETRIED.of(server, facts.fault().problem()));
        }
        waits.atMost(((OpenEnvRetryRule.Retry) decision).pause(), new CompletableFuture<Void>(), onProgress);
    }

    private <T> T withSockets(int count, Supplier<T> work, Runnable onProgress) {
        List<OpenEnvSocket> opened = Stream.generate(() -> new OpenEnvSocket(limits, waits::onData))
                .limit(count)
                .toList();
        sockets = opened;
        try {
            waits.requireOpen();
            waits.all(opened.stream().map(socket -> socket.open(server)).toList(), "a new connection", onProgress);
            T result = work.get();
            release(onProgress);
            return result;
        } catch (EnvironmentFault fault) {
            // A full server closes connections, which may be noticed before its reason.
            EnvironmentFault cause = opened.stream()
                    .flatMap(socket -> socket.fault().stream())
                    .filter(seen -> seen.kind() == Kind.FULL && fault.kind() == Kind.BROKEN)
                    .findFirst()
                    .orElse(fault);
            if (cause.kind() == Kind.FULL) {
                release(onProgress);
            }
            throw cause;
        } finally {
            opened.forEach(OpenEnvSocket::abort);
            sockets = List.of();
        }
    }

    /** Waits briefly until the server has freed the sessions. Otherwise the next batch could find it full. */
    private void release(Runnable onProgress) {
        CompletableFuture<?>[] released =
                sockets.stream().map(OpenEnvSocket::release).toArray(CompletableFuture<?>[]::new);
        waits.atMost(limits.release(), CompletableFuture.allOf(released), onProgress);
    }

    private void compareOpenings(List<Start> starts, List<Opening> openings) {
        Map<Start, Opening> first = new HashMap<>();
        for (int i = 0; i < starts.size(); i++) {
            Opening earlier = first.putIfAbsent(starts.get(i), openings.get(i));
            hasUnequalOpenings |= earlier != null && !earlier.equals(openings.get(i));
        }
    }

    @Override
    public Reason warning() {
        Reason unequal = hasUnequalOpenings ? ReasonCode.ENVIRONMENT_IGNORES_SEED.of(server) : Reason.NONE;
        Reason errors = failures.hasOnlyManyErrors()
                ? ReasonCode.ALL_CALLS_FAILED.of(server, failures.firstError())
                : Reason.NONE;
        Reason hidden = hiddenSolutions.isEmpty()
                ? Reason.NONE
                : ReasonCode.SOLUTION_HIDDEN.of(EnvironmentFault.quote(String.join(",", hiddenSolutions)));
        return unequal.and(errors).and(hidden);
    }

    @Override
    public void close() {
        waits.close();
        sockets.forEach(OpenEnvSocket::abort);
    }
}

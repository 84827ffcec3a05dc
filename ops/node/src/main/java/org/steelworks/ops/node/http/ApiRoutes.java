package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.io.Resources;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.ops.node.access.AccessControl;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ClusterStateSource;
import org.steelworks.ops.platform.http.Responses;
import org.steelworks.ops.transfer.upload.Uploads;

/**
 * The API under {@code /api/v1}, and the health and metrics endpoints. A test checks that {@code openapi.json}
 * describes exactly these routes.
 */
public final class ApiRoutes {
    private final List<Endpoint> endpoints = new ArrayList<>();
    private final ClusterStateSource state;
    private final Meters meters;
    private final HistoryRoutes history;
    /** The number of open dashboard pages. */
    private final AtomicInteger openPages = new AtomicInteger();

    /**
     * Creates the routes.
     *
     * @param scheduler the job scheduler or its proxy
     * @param nodeDir the folder against which relative paths of inline recipes are resolved
     * @param curves the metrics cache shared with the dashboard
     * @param check checks the files of submitted recipes
     * @param access restricts non-admin tokens
     */
    public ApiRoutes(
            ActorSystem<?> system,
            ActorRef<JobScheduler.Command> scheduler,
            ClusterStateSource state,
            Meters meters,
            RunCurves curves,
            Path nodeDir,
            Tokens tokens,
            RecipeCheck check,
            AccessControl access,
            Uploads uploads) {
        this.state = state;
        this.meters = meters;
        JobClient jobs = new JobClient(scheduler, system, state);
        Executor blocking = system.dispatchers().lookup(DispatcherSelector.blocking());
        // requests that wait for a child process must not occupy the dispatcher of the job scheduler
        Executor threadPerRequest = work -> Daemons.start("steel-request", work);
        AccessGuard accessGuard = new AccessGuard(access, jobs, threadPerRequest);
        SubmitRoute submit = new SubmitRoute(jobs, nodeDir, check, accessGuard, threadPerRequest);
        endpoints.addAll(new JobRoutes(jobs, submit, accessGuard, blocking).endpoints());
        this.history = new HistoryRoutes(jobs, submit, accessGuard, blocking);
        endpoints.addAll(history.endpoints());
        endpoints.addAll(new DataRoutes(jobs, accessGuard).endpoints());
        endpoints.addAll(new UploadRoutes(uploads, tokens, accessGuard).endpoints());
        endpoints.addAll(new RunRoutes(jobs, history, system).endpoints());
        endpoints.addAll(new ResultRoutes(jobs, curves, blocking).endpoints());
        endpoints.add(new CurvesRoute(jobs, curves, blocking).endpoint());
        endpoints.add(new UsageRoute(jobs, Clock.systemUTC()).endpoint());
        endpoints.addAll(new WorkerRoutes(system, state, scheduler).endpoints());
        endpoints.add(new AlertRoute(jobs, state, Clock.systemUTC()).endpoint());
        endpoints.addAll(new TokenRoutes(tokens, new RevokedJobs(jobs), blocking).endpoints());
        endpoints.add(Endpoint.get("/api/v1/status", Role.VIEWER, this::status));
        endpoints.add(Endpoint.get("/api/v1/actors", Role.VIEWER, call -> actors()));
        endpoints.add(Endpoint.get(
                "/api/v1/actors/tree",
                Role.VIEWER,
                call -> state.snapshot().thenApply(snapshot -> Responses.json(200, TreeJson.of(snapshot)))));
        endpoints.add(Endpoint.get("/api/v1/events", Role.VIEWER, this::events));
        HttpResponse openApiResponse =
                Responses.bytes(200, ContentTypes.APPLICATION_JSON, Resources.bytes(ApiRoutes.class, "openapi.json"));
        endpoints.add(Endpoint.get("/api/v1/openapi.json", null, call -> completed(openApiResponse)));
        endpoints.add(Endpoint.get("/metrics", Role.VIEWER, call -> scrape()));
        endpoints.add(Endpoint.get("/healthz", null, call -> completed(Responses.text(200, "ok\n"))));
        endpoints.add(Endpoint.get(
                "/readyz",
                null,
                call -> ready(() -> jobs.ask(replyTo -> new JobScheduler.ListJobs(null, 1, replyTo)))));
    }

    public List<Endpoint> endpoints() {
        return List.copyOf(endpoints);
    }

    /** Exposed so that the dashboard applies the same access rules to a step's samples. */
    public HistoryRoutes history() {
        return history;
    }

    private static CompletionStage<HttpResponse> completed(HttpResponse response) {
        return CompletableFuture.completedFuture(response);
    }

    private CompletionStage<HttpResponse> status(Call call) {
        return state.snapshot()
                .thenApply(snapshot -> Responses.json(
                        200, StatusJson.status(Visibility.of(call).shown(snapshot))));
    }

    private CompletionStage<HttpResponse> actors() {
        return state.snapshot().thenApply(snapshot -> Responses.json(200, StatusJson.actors(snapshot)));
    }

    private CompletionStage<HttpResponse> events(Call call) {
        return state.snapshot().thenApply(snapshot -> {
            long after = EventStream.lastEventId(call, snapshot.changeId());
            long intervalMs = call.longQueryParameter("every", 0, 0, 60_000);
            if (intervalMs > 0) {
                return EventStream.of(
                        EventStream.coalesced(state.changes(after), Duration.ofMillis(intervalMs), openPages));
            }
            Visibility visibility = Visibility.of(call);
            Set<String> open = visibility.openJobs(snapshot);
            return EventStream.of(state.changes(after)
                    .map(change -> visibility.shown(change, open))
                    .map(change -> new EventStream.Event(
                            change.id(),
                            change.subject().eventName(),
                            StatusJson.change(change).toString())));
        });
    }

    private CompletionStage<HttpResponse> scrape() {
        return state.snapshot().thenApply(snapshot -> Responses.text(200, meters.scrape(snapshot)));
    }

    private CompletionStage<HttpResponse> ready(Supplier<CompletionStage<?>> scheduler) {
        return state.snapshot()
                .thenCombine(scheduler.get(), (snapshot, answer) -> problems(snapshot))
                .exceptionally(
                        failure -> List.of(String.valueOf(Futures.cause(failure).getMessage())))
                .thenApply(problems -> {
                    var body = JsonNodeFactory.instance.objectNode().put("ready", problems.isEmpty());
                    problems.forEach(body.putArray("problems")::add);
                    return Responses.json(problems.isEmpty() ? 200 : 503, body);
                });
    }

    private static List<String> problems(ClusterSnapshot snapshot) {
        boolean up =
                snapshot.members().stream().anyMatch(member -> member.status().equals("up"));
        return up ? List.of() : List.of("no member of the cluster is up yet");
    }
}

package org.steelworks.ops.node.wiring;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.stream.Materializer;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.ops.node.access.AccessControl;
import org.steelworks.ops.node.dashboard.Dashboard;
import org.steelworks.ops.node.http.ApiRoutes;
import org.steelworks.ops.node.http.AuditLog;
import org.steelworks.ops.node.http.DownloadRoute;
import org.steelworks.ops.node.http.Endpoint;
import org.steelworks.ops.node.http.HttpServer;
import org.steelworks.ops.node.http.HttpSettings;
import org.steelworks.ops.node.http.Router;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.Tokens;
import org.steelworks.ops.node.metrics.Meters;
import org.steelworks.ops.node.status.ClusterStateSource;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.transfer.download.DownloadHost;
import org.steelworks.ops.transfer.standby.UploadPeers;
import org.steelworks.ops.transfer.upload.UploadReferences;
import org.steelworks.ops.transfer.upload.UploadReplicator;
import org.steelworks.ops.transfer.upload.UploadSettings;
import org.steelworks.ops.transfer.upload.UploadStore;
import org.steelworks.ops.transfer.upload.Uploads;

/** Starts the HTTP servers for a node's API and dashboard. */
final class NodeApi {
    private NodeApi() {}

    static List<HttpSettings> servers(Config config) {
        List<HttpSettings> servers = new ArrayList<>(List.of(HttpSettings.from(config)));
        HttpSettings.external(config).ifPresent(servers::add);
        return servers;
    }

    static NodeFailure bindFailure(HttpSettings http, Throwable failure) {
        return new NodeFailure(
                "port " + http.port() + " of " + http.bind() + " cannot be bound (" + failure.getMessage()
                        + "; is another node running?): choose another with --port or steel.http.port",
                failure);
    }

    /**
     * Binds the ports of {@code steel.http}. The result fails with a {@link NodeFailure} that names an unavailable
     * port.
     *
     * @return the local server, followed by the server for other machines if there is one
     */
    static CompletionStage<List<HttpServer>> serve(
            ActorSystem<Void> system,
            Config config,
            NodeSettings settings,
            Tokens tokens,
            AccessControl access,
            ClusterStateSource state,
            ActorRef<JobScheduler.Command> scheduler,
            Meters meters,
            DownloadHost.Copies copies) {
        List<HttpSettings> servers;

        UploadStore store;
        try {
            servers = servers(config);
            store = new UploadStore(UploadSettings.from(config, settings.jobs().dir()), Clock.systemUTC());

        } catch (IllegalArgumentException | ConfigException e) {
            return CompletableFuture.failedFuture(new NodeFailure(e.getMessage(), e));
        }
        tokens.startSyncing(settings.jobs().database(), settings.name(), system);
        Uploads uploads = new Uploads(
                store,
                new UploadReferences(system, scheduler),
                settings.jobs().replicated() ? UploadPeers.start(system, store) : UploadReplicator.NONE);
        uploads.sweepRegularly();
        ChildTasks tasks = ChildTasks.of(system);
        tasks.keepWarm(ChildTask.Kind.REQUEST);
        tasks.keepWarm(ChildTask.Kind.JOB);
        RunCurves curves = new RunCurves();
        ApiRoutes api = new ApiRoutes(
                system,
                scheduler,
                state,
                meters,
                curves,
                settings.dir(),
                tokens,
                SubmitCheck.of(tasks, config, settings),
                access,
                uploads);
        AuditLog audit = new AuditLog(settings.dir(), Clock.systemUTC());
        system.getWhenTerminated().whenComplete((done, failure) -> audit.close());
        CompletionStage<List<HttpServer>> bound = CompletableFuture.completedFuture(List.of());
        List<Endpoint> routes = new ArrayList<>(api.endpoints());
        routes.addAll(new DownloadRoute(system, scheduler, state, DownloadHost.singleton(system, copies)).endpoints());
        for (HttpSettings http : servers) {
            Dashboard dashboard = new Dashboard(
                    system, state, curves, api.history(), tokens, http.tls().isPresent());
            bound = bound.thenCompose(boundServers -> bind(system, http, routes, dashboard, tokens, audit)
                    .thenApply(server -> Stream.concat(boundServers.stream(), Stream.of(server))
                            .toList()));
        }
        return bound;
    }

    private static CompletionStage<HttpServer> bind(
            ActorSystem<Void> system,
            HttpSettings http,
            List<Endpoint> api,
            Dashboard dashboard,
            Tokens tokens,
            AuditLog audit) {
        List<Endpoint> endpoints = new ArrayList<>(api);
        endpoints.addAll(dashboard.endpoints());
        Router router = new Router(
                endpoints,
                tokens,
                Materializer.createMaterializer(system),
                http.bodyTimeout(),
                dashboard::problemPage,
                Long.toString(System.currentTimeMillis(), Character.MAX_RADIX),
                audit);
        return HttpServer.bind(system, http, router::handle).handle((server, failure) -> {
            if (failure != null) {
                throw bindFailure(http, Futures.cause(failure));
            }
            return server;
        });
    }
}

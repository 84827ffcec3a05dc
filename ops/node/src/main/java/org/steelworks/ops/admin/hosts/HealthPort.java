package org.steelworks.ops.admin.hosts;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.steelworks.core.io.Daemons;

/** Answers a container platform's probes over plain HTTP. It needs no token, so it tells nothing but a status code. */
public final class HealthPort implements AutoCloseable {
    private static final int THREADS = 4;

    private final ExecutorService threads = Executors.newFixedThreadPool(THREADS, Daemons.named("steel-health"));
    private final HttpServer server;

    public HealthPort(InetSocketAddress address, Supplier<Readiness> readiness) throws IOException {
        // The JDK's server takes its limits only from properties. Without them, stalled clients would keep the threads.
        System.setProperty("sun.net.httpserver.maxReqTime", "2");
        System.setProperty("jdk.httpserver.maxConnections", "64");
        server = HttpServer.create(address, 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(status(exchange.getRequestURI().getPath(), readiness), -1);
            }
        });
        server.start();
    }

    private static int status(String path, Supplier<Readiness> readiness) {
        return switch (path) {
            case "/healthz" -> HttpURLConnection.HTTP_OK;
            case "/readyz" ->
                readiness.get().hasReached(Readiness.State.MEMBER)
                        ? HttpURLConnection.HTTP_OK
                        : HttpURLConnection.HTTP_UNAVAILABLE;
            default -> HttpURLConnection.HTTP_NOT_FOUND;
        };
    }

    @Override
    public void close() {
        server.stop(0);
        threads.shutdownNow();
    }
}

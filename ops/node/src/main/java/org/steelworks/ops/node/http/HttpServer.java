package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.ConnectionContext;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.ServerBinding;
import org.apache.pekko.http.javadsl.ServerBuilder;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.settings.ServerSettings;
import org.apache.pekko.io.Inet;
import org.apache.pekko.io.TcpSO;
import org.apache.pekko.japi.function.Function;
import org.steelworks.ops.platform.http.Listening;
import scala.concurrent.duration.FiniteDuration;

/** A bound HTTP server. */
public final class HttpServer {
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(2);

    /**
     * How long a connection stays open to send the error response after its request was cancelled. Pekko's default of
     * 0.1 s is too short on a busy machine.
     */
    private static final FiniteDuration CANCELLATION_DELAY = FiniteDuration.apply(5, TimeUnit.SECONDS);

    /** Limits the kernel's buffer for a stalled client, which could otherwise grow to megabytes. */
    private static final int SEND_BUFFER = 256 << 10;

    private final ServerBinding binding;
    private final HttpSettings settings;

    private HttpServer(ServerBinding binding, HttpSettings settings) {
        this.binding = binding;
        this.settings = settings;
    }

    /**
     * Starts a server that stops with the actor system. If the address cannot be bound, the failure's message names it.
     */
    public static CompletionStage<HttpServer> bind(
            ActorSystem<?> system,
            HttpSettings settings,
            Function<HttpRequest, CompletionStage<HttpResponse>> handler) {
        ServerSettings server = Listening.withoutHeaderLogging(system);
        List<Inet.SocketOption> options = new ArrayList<>();
        server.getSocketOptions().forEach(options::add);
        options.add(TcpSO.sendBufferSize(SEND_BUFFER));
        if (settings.sharesPort()) {
            options.add(new SharedPort());
        }
        server = server.withMaxConnections(settings.maxConnections())
                .withSocketOptions(options)
                .withStreamCancellationDelay(CANCELLATION_DELAY)
                .withTimeouts(server.getTimeouts()
                        .withIdleTimeout(scala.concurrent.duration.Duration.fromNanos(
                                settings.idleTimeout().toNanos())));
        ServerBuilder builder =
                Http.get(system).newServerAt(settings.bind(), settings.port()).withSettings(server);
        if (settings.tls().isPresent()) {
            builder = builder.enableHttps(
                    ConnectionContext.httpsServer(settings.tls().get()));
        }
        return builder.bind(handler)
                .thenApply(binding ->
                        new HttpServer(binding.addToCoordinatedShutdown(SHUTDOWN_TIMEOUT, system), settings));
    }

    /** Lets HTTPS listen at all addresses while plain HTTP keeps the same port on loopback. */
    private static final class SharedPort extends Inet.AbstractSocketOption {
        @Override
        public void beforeServerSocketBind(ServerSocket socket) {
            try {
                socket.setOption(StandardSocketOptions.SO_REUSEPORT, true);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    /** Returns the base URL, such as {@code http://127.0.0.1:7600}. */
    public String url() {
        InetSocketAddress address = binding.localAddress();
        // With TLS, use the configured host, because the certificate is issued for it.
        return settings.tls().isPresent()
                ? "https://" + settings.host() + ":" + address.getPort()
                : "http://" + address.getHostString() + ":" + address.getPort();
    }
}

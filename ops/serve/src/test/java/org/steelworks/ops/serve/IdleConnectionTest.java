package org.steelworks.ops.serve;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.http.javadsl.Http;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

/**
 * Tests that the idle timeout closes idle connections but does not cut off slow responses. The server has the settings
 * of {@code steel serve}, and its responses take twice the timeout.
 */
class IdleConnectionTest {
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration RESPONSE_DELAY = IDLE_TIMEOUT.multipliedBy(2);

    private static CompletionStage<HttpResponse> respondSlowly(HttpRequest request) {
        if (request.getUri().path().equals("/stream")) {
            return CompletableFuture.completedFuture(HttpResponse.create()
                    .withEntity(HttpEntities.createChunked(
                            ContentTypes.TEXT_PLAIN_UTF8,
                            Source.single(ByteString.fromString("streamed")).initialDelay(RESPONSE_DELAY))));
        }
        return CompletableFuture.supplyAsync(
                () -> HttpResponse.create().withEntity("computed"),
                CompletableFuture.delayedExecutor(RESPONSE_DELAY.toMillis(), TimeUnit.MILLISECONDS));
    }

    @Test
    void slowAnswersArriveAndIdleConnectionsAreClosed() throws IOException {
        ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "idle", ServeSystemSettings.config());
        try {
            Materializer materializer = Materializer.createMaterializer(system);
            int port = Http.get(system)
                    .newServerAt("127.0.0.1", 0)
                    .connectionSource()
                    .to(Sink.foreach(connection -> connection.handleWith(
                            IdleConnection.handler(IdleConnectionTest::respondSlowly, IDLE_TIMEOUT, materializer),
                            materializer)))
                    .run(materializer)
                    .toCompletableFuture()
                    .join()
                    .localAddress()
                    .getPort();
            try (Socket nonStreaming = send(port, "GET /whole HTTP/1.1\r\nHost: localhost\r\n\r\n");
                    Socket stream = send(port, "GET /stream HTTP/1.1\r\nHost: localhost\r\n\r\n");
                    Socket idle = send(port, "")) {
                assertThat(readUntilClosed(nonStreaming))
                        .startsWith("HTTP/1.1 200")
                        .endsWith("computed");
                assertThat(readUntilClosed(stream)).endsWith("streamed\r\n0\r\n\r\n");
                assertThat(readUntilClosed(idle)).isEmpty();
            }
        } finally {
            system.terminate();
        }
    }

    private static Socket send(int port, String request) throws IOException {
        Socket socket = new Socket("127.0.0.1", port);
        socket.setSoTimeout(60_000);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
        return socket;
    }

    private static String readUntilClosed(Socket socket) throws IOException {
        return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII);
    }
}

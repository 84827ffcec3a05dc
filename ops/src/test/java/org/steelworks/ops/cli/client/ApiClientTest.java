package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.commons.io.input.NullInputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.TunnelProxy;

/** Tests the client's connections against a server on loopback, which also plays the proxy of an HTTP cluster. */
@Timeout(60)
class ApiClientTest {
    private final List<String> requests = new CopyOnWriteArrayList<>();
    private final HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    private final String url = "http://127.0.0.1:" + server.getAddress().getPort();

    ApiClientTest() throws IOException {}

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void serve(HttpHandler handler) {
        server.createContext("/", exchange -> {
            try (exchange) {
                requests.add(exchange.getRequestMethod() + " " + exchange.getRequestURI() + " "
                        + new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
                handler.handle(exchange);
            }
        });
        server.start();
    }

    private static void answer(HttpExchange exchange, int status, long length) throws IOException {
        exchange.sendResponseHeaders(status, length);
        exchange.getResponseBody().write(new byte[] {'{', '}'});
        exchange.getResponseBody().flush();
    }

    private static ApiClient client(Map<String, String> environment, String... nodes) {
        return new ApiClient(
                Stream.of(nodes).map(URI::create).toList(),
                new UserToken.ResolvedToken("t", "a test"),
                null,
                environment);
    }

    @Test
    void shouldSendABodyThroughAProxyThatNeedsAPassword() {
        // The header holds ann:pw in Base64.
        serve(exchange -> answer(
                exchange,
                "Basic YW5uOnB3".equals(exchange.getRequestHeaders().getFirst("Proxy-Authorization")) ? 200 : 407,
                2));
        String cluster = "http://" + TunnelProxy.HOST;

        client(Map.of("http_proxy", url.replace("//", "//ann:pw@")), cluster).dismiss("a");

        assertThat(requests).containsExactly("POST " + cluster + "/api/v1/nodes/a/dismiss {}");
        assertThatThrownBy(() -> client(Map.of("http_proxy", url), cluster).dismiss("a"))
                .hasMessageContaining("needs a valid user and password");
    }

    @Test
    void shouldIgnoreProxiesForLoopbackAndNameAnInvalidOne() {
        serve(exchange -> answer(exchange, 200, 2));
        Map<String, String> environment = Map.of("all_proxy", "ftp://127.0.0.1");

        client(environment, url).status();

        assertThat(requests).containsExactly("GET /api/v1/status ");
        assertThatThrownBy(
                        () -> client(environment, "http://" + TunnelProxy.HOST).status())
                .isInstanceOfSatisfying(
                        CommandFailure.class, e -> assertThat(e.exitCode()).isEqualTo(CommandFailure.USAGE))
                .hasMessageContaining("not a supported address");
    }

    @Test
    void shouldRepeatAChangeOnlyIfItWasNotSent() throws IOException {
        serve(exchange -> {});
        try (Socket refusing = new Socket()) {
            refusing.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            ApiClient client = client(Map.of(), "http://127.0.0.1:" + refusing.getLocalPort(), url, url);

            assertThatThrownBy(() -> client.delete("a", false)).hasMessageContaining("no cluster answers at " + url);
        }
        assertThat(requests).containsExactly("DELETE /api/v1/jobs/a ");
    }

    @Test
    void shouldRejectATruncatedResponse() {
        serve(exchange -> {
            answer(exchange, 200, 3);
            throw new IOException("the server drops the connection");
        });

        assertThatThrownBy(() -> client(Map.of(), url).log("a", 0)).hasMessageContaining("no cluster answers");
    }

    @Test
    void shouldNameAnUnknownTokenAfterSendingABody() {
        serve(exchange -> answer(exchange, 401, 2));

        assertThatThrownBy(() -> client(Map.of(), url).dismiss("a"))
                .hasMessageContaining("does not know the token of a test [STEEL-3002]. Give a token of this cluster");
    }

    @Test
    void shouldGiveUpAnUploadThatTheServerDoesNotRead() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HttpURLConnection connection = new HttpConnections(Map.of(), Duration.ofSeconds(1))
                    .open(URI.create("http://127.0.0.1:" + silent.getLocalPort()));
            connection.setRequestMethod("PUT");
            CountingRequestBody body = new CountingRequestBody(new NullInputStream(1L << 40), 1L << 40, sent -> {});

            assertThatThrownBy(() -> ApiExchange.run(connection, body)).hasMessage("no answer within 1 s");
        }
    }
}

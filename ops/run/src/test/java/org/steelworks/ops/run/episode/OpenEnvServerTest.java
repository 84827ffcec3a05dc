package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.run.episode.OpenEnvTest.move;
import static org.steelworks.ops.run.episode.OpenEnvTest.replies;
import static org.steelworks.ops.run.episode.OpenEnvTest.spec;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.ops.remote.http.TunnelProxy;
import org.steelworks.ops.run.episode.Environment.Reply;

/** The ways to an OpenEnv server: paths, TLS and proxies. */
@Timeout(120)
class OpenEnvServerTest {
    private static final List<Reply> SCORE = List.of(new Reply("Score 4.", 0.4, false, false));

    private static List<Reply> play(String url, Map<String, String> variables) {
        try (Environment environment = OpenEnv.connect(spec(url, ""), reason -> {}, OpenEnvLimits.DEFAULT, variables)) {
            return replies(environment, move("a"));
        }
    }

    @ParameterizedTest
    @CsvSource({"http, /, ''", "ws, /games/ws-1/, /games/ws-1", "HTTP, /é, /%C3%A9"})
    void shouldKeepThePathAndUseNoProxyForLoopback(String scheme, String path, String prefix) throws IOException {
        try (LoopbackEnvironment server = LoopbackEnvironment.textGame();
                TunnelProxy proxy = new TunnelProxy()) {
            Map<String, String> variables = Map.of("all_proxy", proxy.url(TunnelProxy.LOGIN));

            assertThat(play(server.url().replace("http", scheme) + path, variables))
                    .isEqualTo(SCORE);

            assertThat(server.requests())
                    .extracting(request -> request.get(":path"))
                    .containsExactly(prefix + "/ws", prefix + "/schema");
            assertThat(proxy.received).isEmpty();
        }
    }

    @Test
    void shouldUseTlsOnlyWithATrustedCertificateAndTunnelThroughAProxy(@TempDir Path folder) throws Exception {
        Path authority = folder.resolve("ca.pem");
        try (LoopbackEnvironment server = new LoopbackEnvironment(
                        ScriptedGame.MESSAGE_SCHEMA,
                        () -> new ScriptedGame.Text(() -> 0),
                        TunnelProxy.selfSigned(authority).getServerSocketFactory());
                TunnelProxy proxy = new TunnelProxy()) {
            assertThatThrownBy(() -> play(server.url(), Map.of()))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContainingAll("has a certificate that is not accepted", "SSL_CERT_FILE");
            assertThat(play(server.url().replace("https", "wss"), Map.of("SSL_CERT_FILE", authority.toString())))
                    .isEqualTo(SCORE);

            String distant = server.url().replace("127.0.0.1", TunnelProxy.HOST);
            assertThat(play(
                            distant,
                            Map.of("SSL_CERT_FILE", authority.toString(), "https_proxy", proxy.url(TunnelProxy.LOGIN))))
                    .isEqualTo(SCORE);
            assertThat(server.requests()).noneMatch(request -> request.containsKey("proxy-authorization"));
            assertThatThrownBy(() -> play(distant, Map.of("https_proxy", proxy.url("ann:secret"))))
                    .isInstanceOf(RewardFailed.class)
                    .hasMessageContaining("HTTP 407")
                    .hasMessageNotContaining("secret");
            assertThatThrownBy(() -> play(
                            distant,
                            Map.of("https_proxy", proxy.url("ann:secret").replace("http", "socks5"))))
                    .hasMessageContaining("does not support SOCKS")
                    .hasMessageNotContaining("secret");
        }
    }

    @Test
    void shouldRefuseCredentialsWithoutShowingThem() {
        try (LoopbackEnvironment server = LoopbackEnvironment.textGame()) {
            for (String url : List.of(server.url().replace("//", "//ann:secret@"), server.url() + "?key=secret")) {
                assertThatThrownBy(() -> play(url, Map.of()))
                        .isInstanceOf(RewardFailed.class)
                        .hasMessageStartingWith("the environment's URL")
                        .hasMessageNotContaining("secret");
            }
            assertThat(server.contacts()).isZero();
        }
    }
}

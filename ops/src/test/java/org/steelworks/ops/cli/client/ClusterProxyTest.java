package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.remote.http.TunnelProxy;

/** Runs a command in its own process, because it reads the proxy variables of its environment. */
@Timeout(120)
class ClusterProxyTest {
    private static final String TOKEN = "invented-token";

    @TempDir
    Path dir;

    @Test
    void shouldReachAnHttpsClusterThroughATunnelThatHidesTheToken() throws Exception {
        Path authority = dir.resolve("ca.pem");
        List<String> authorizations = new CopyOnWriteArrayList<>();
        HttpsServer cluster = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        cluster.setHttpsConfigurator(new HttpsConfigurator(TunnelProxy.selfSigned(authority)));
        cluster.createContext("/api/v1/jobs", exchange -> {
            try (exchange) {
                authorizations.add(exchange.getRequestHeaders().getFirst("Authorization"));
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().write("{\"jobs\":[]}".getBytes(StandardCharsets.UTF_8));
            }
        });
        cluster.start();
        try (TunnelProxy proxy = new TunnelProxy()) {
            String host = TunnelProxy.HOST + ":" + cluster.getAddress().getPort();
            Path output = dir.resolve("output");
            ProcessBuilder command = new ProcessBuilder(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    // With an empty hosts file, the process asks no name server.
                    "-Djdk.net.hosts.file=" + Files.createFile(dir.resolve("hosts")),
                    "-cp",
                    System.getProperty("java.class.path"),
                    "org.steelworks.ops.cli.SteelMain",
                    "jobs",
                    "--cluster",
                    "https://" + host,
                    "--ca",
                    authority.toString());
            command.environment().keySet().removeIf(name -> name.matches("(?i).*_proxy"));
            command.environment().putAll(Map.of("https_proxy", proxy.url(TunnelProxy.LOGIN), "STEEL_TOKEN", TOKEN));
            Process process = command.redirectErrorStream(true)
                    .redirectOutput(output.toFile())
                    .start();
            try {
                assertThat(process.waitFor()).as(Files.readString(output)).isZero();
            } finally {
                process.destroyForcibly();
            }

            assertThat(authorizations).containsExactly("Bearer " + TOKEN);
            assertThat(proxy.received)
                    .contains("CONNECT " + host + " HTTP/1.1")
                    .noneMatch(line -> line.contains(TOKEN));
        } finally {
            cluster.stop(0);
        }
    }
}

package org.steelworks.ops.remote.hub;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.ops.remote.http.HttpConnections;
import org.steelworks.ops.remote.http.ProxyChoice;
import org.steelworks.ops.remote.http.TunnelProxy;

/** Tests Hugging Face Hub downloads through an authenticating proxy and with a custom CA certificate. */
@Timeout(60)
class HubConnectionTest {
    @TempDir
    Path folder;

    @Test
    void connectsWithACustomCaThroughAnAuthenticatingProxy() throws Exception {
        String caBundle = folder.resolve("authority.pem").toString();
        try (LocalHub server = new LocalHub(TunnelProxy.selfSigned(Path.of(caBundle)));
                TunnelProxy proxy = new TunnelProxy()) {
            server.push("main", LocalHub.FIRST_COMMIT, LocalHub.tinyModel(folder.resolve("model")));
            String endpoint = server.url().replace("127.0.0.1", TunnelProxy.HOST);

            assertThatThrownBy(() -> fetch(server)).hasMessageContainingAll("is not trusted", "REQUESTS_CA_BUNDLE");
            assertThatThrownBy(() -> fetch(server, "SSL_CERT_FILE", caBundle + ".gone"))
                    .hasMessageContaining("SSL_CERT_FILE names");
            assertThatThrownBy(() -> fetch(
                            server,
                            "SSL_CERT_FILE",
                            caBundle,
                            "HF_ENDPOINT",
                            endpoint,
                            "HTTPS_PROXY",
                            proxy.url("ann:wrong")))
                    .hasMessageContaining("HTTP 407")
                    .hasMessageNotContaining("wrong");
            assertThat(server.seen).isEmpty();

            Path snapshot = fetch(
                    server,
                    "REQUESTS_CA_BUNDLE",
                    caBundle,
                    "HF_ENDPOINT",
                    endpoint,
                    "https_proxy",
                    proxy.url(TunnelProxy.LOGIN));
            assertThat(snapshot.resolve(LocalHub.WEIGHTS))
                    .hasSameBinaryContentAs(folder.resolve("model/model.safetensors"));
            assertThat(proxy.received).anyMatch(line -> line.startsWith("CONNECT " + TunnelProxy.HOST));
        }
    }

    @Test
    void trustsTheCertificatesInSslCertDir() throws Exception {
        Path certificates = Files.createDirectory(folder.resolve("certificates"));
        try (LocalHub server = new LocalHub(TunnelProxy.selfSigned(certificates.resolve("0123abcd.0")))) {
            server.push("main", LocalHub.FIRST_COMMIT, LocalHub.tinyModel(folder.resolve("model")));

            assertThat(fetch(server, "SSL_CERT_DIR", folder.resolve("missing") + ":" + certificates))
                    .isDirectory();
        }
    }

    @Test
    void logsInToASocksProxy() throws Exception {
        try (ServerSocket proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FutureTask<String> login = new FutureTask<>(() -> {
                try (Socket client = proxy.accept()) {
                    InputStream in = client.getInputStream();
                    // RFC 1928 and RFC 1929: each field follows a version or a length.
                    in.skipNBytes(1);
                    in.skipNBytes(in.read());
                    client.getOutputStream().write(new byte[] {5, 2});
                    in.skipNBytes(1);
                    String user = new String(in.readNBytes(in.read()), StandardCharsets.UTF_8);
                    String password = new String(in.readNBytes(in.read()), StandardCharsets.UTF_8);
                    client.getOutputStream().write(new byte[] {1, 1});
                    return user + " " + password;
                }
            });
            new Thread(login).start();
            HttpConnections connections = new HttpConnections(
                    Map.of("all_proxy", "socks5://ann:p%40ss@127.0.0.1:" + proxy.getLocalPort()),
                    Duration.ofSeconds(20));

            assertThatThrownBy(connections.open(URI.create("http://" + TunnelProxy.HOST))::connect)
                    .hasMessageContaining("SOCKS");
            assertThat(login.get()).isEqualTo("ann p@ss");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', https://hub.example, true",
        "'', https://hub.example., true",
        "hub.example, https://hub.example., false",
        "hub.example., https://hub.example, false",
        "*, https://hub.example, false",
        "'other, .example', https://hub.example, false",
        "hub.example, https://cdn.hub.example, false",
        "ub.example, https://hub.example, true",
        "hub.example:8443, https://hub.example, true",
        "hub.example:443, https://hub.example, false",
        "10.0.0.0/8, https://10.1.2.3, false",
        "10.0.0.0/8, https://11.1.2.3, true",
        "'', http://hub.example, false",
        "'', https://localhost:8443, false",
        "'', https://127.0.0.2, false",
        "'', https://[::1], false",
        "'', https://127.example, true"
    })
    void selectsTheProxyBySchemeAndNoProxy(String noProxy, String target, boolean proxied) throws HubException {
        Map<String, String> environment = Map.of("https_proxy", "proxy:3128", "no_proxy", noProxy);
        assertThat(ProxyChoice.of(environment, URI.create(target)).proxy().type())
                .isEqualTo(proxied ? Proxy.Type.HTTP : Proxy.Type.DIRECT);
    }

    private Path fetch(LocalHub server, String... envVars) throws HubException {
        return new Hub(server.settings(folder.resolve("home"), envVars), HubProgress.NONE)
                .fetch(new HubName(LocalHub.REPO_ID, ""), HubPart.MODEL);
    }
}

package org.steelworks.ops.remote.hub;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;

/** Tests Hugging Face Hub downloads through an authenticating proxy and with a custom CA certificate. */
@Timeout(60)
class HubConnectionTest {
    @TempDir
    Path folder;

    private final AtomicInteger tunnels = new AtomicInteger();

    @Test
    void connectsWithACustomCaThroughAnAuthenticatingProxy() throws Exception {
        String caBundle = folder.resolve("authority.pem").toString();
        try (LocalHub server = new LocalHub(selfSigned(Path.of(caBundle)));
                ServerSocket proxy = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
            server.push("main", LocalHub.FIRST_COMMIT, LocalHub.tinyModel(folder.resolve("model")));
            background(() -> accept(proxy));
            String address = "@127.0.0.1:" + proxy.getLocalPort();

            assertThatThrownBy(() -> fetch(server)).hasMessageContainingAll("is not trusted", "REQUESTS_CA_BUNDLE");
            assertThatThrownBy(() -> fetch(server, "SSL_CERT_FILE", caBundle + ".gone"))
                    .hasMessageContaining("SSL_CERT_FILE names");
            assertThatThrownBy(
                            () -> fetch(server, "SSL_CERT_FILE", caBundle, "HTTPS_PROXY", "http://ann:wrong" + address))
                    .hasMessageContaining("HTTP 407")
                    .hasMessageNotContaining("wrong");
            assertThat(server.seen).isEmpty();

            Path snapshot =
                    fetch(server, "REQUESTS_CA_BUNDLE", caBundle, "https_proxy", "http://ann:p%40ss+" + address);
            assertThat(snapshot.resolve(LocalHub.WEIGHTS))
                    .hasSameBinaryContentAs(folder.resolve("model/model.safetensors"));
            assertThat(tunnels).hasPositiveValue();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "'', https://hub.example, true",
        "*, https://hub.example, false",
        "'other, .example', https://hub.example, false",
        "hub.example, https://cdn.hub.example, false",
        "ub.example, https://hub.example, true",
        "hub.example:8443, https://hub.example, true",
        "hub.example:443, https://hub.example, false",
        "10.0.0.0/8, https://10.1.2.3, false",
        "10.0.0.0/8, https://11.1.2.3, true",
        "'', http://hub.example, false"
    })
    void selectsTheProxyBySchemeAndNoProxy(String noProxy, String target, boolean proxied) throws HubException {
        HubSettings settings = new HubSettings(Map.of("https_proxy", "proxy:3128", "no_proxy", noProxy), Duration.ZERO);
        assertThat(ProxyChoice.of(settings, URI.create(target)).proxy().type())
                .isEqualTo(proxied ? Proxy.Type.HTTP : Proxy.Type.DIRECT);
    }

    private Path fetch(LocalHub server, String... envVars) throws HubException {
        return new Hub(server.settings(folder.resolve("home"), envVars), HubProgress.NONE)
                .fetch(new HubName(LocalHub.REPO_ID, ""), HubPart.MODEL);
    }

    /** Runs a task on a daemon thread. The task ends with an ignored exception when its socket is closed. */
    private static void background(Callable<?> work) {
        Thread thread = new Thread(new FutureTask<>(work));
        thread.setDaemon(true);
        thread.start();
    }

    private long accept(ServerSocket proxy) throws IOException {
        while (true) {
            Socket client = proxy.accept();
            background(() -> tunnel(client));
        }
    }

    private long tunnel(Socket client) throws IOException {
        try (client) {
            List<String> headerLines = new BufferedReader(new InputStreamReader(client.getInputStream(), UTF_8))
                    .lines()
                    .takeWhile(line -> !line.isEmpty())
                    .toList();
            if (headerLines.stream()
                    .noneMatch(line -> line.endsWith(
                            ": Basic " + Base64.getEncoder().encodeToString("ann:p@ss+".getBytes(UTF_8))))) {
                client.getOutputStream()
                        .write(
                                "HTTP/1.1 407 Log in\r\nProxy-Authenticate: Basic realm=\"p\"\r\nConnection: close\r\n\r\n"
                                        .getBytes(UTF_8));
                return 0;
            }
            int port = Integer.parseInt(headerLines.get(0).replaceAll(".*:(\\d+) .*", "$1"));
            try (Socket target = new Socket(InetAddress.getLoopbackAddress(), port)) {
                tunnels.incrementAndGet();
                client.getOutputStream().write("HTTP/1.1 200 OK\r\n\r\n".getBytes(UTF_8));
                background(() -> target.getInputStream().transferTo(client.getOutputStream()));
                return client.getInputStream().transferTo(target.getOutputStream());
            }
        }
    }

    private static SSLContext selfSigned(Path pem) throws Exception {
        KeyPair keys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X500Name name = new X500Name("CN=hub");
        Certificate certificate = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                name,
                                BigInteger.ONE,
                                Date.from(Instant.now().minusSeconds(3600)),
                                Date.from(Instant.now().plusSeconds(3600)),
                                name,
                                keys.getPublic())
                        .addExtension(
                                Extension.subjectAlternativeName,
                                false,
                                new GeneralNames(new GeneralName(GeneralName.iPAddress, "127.0.0.1")))
                        .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate())));
        Files.writeString(
                pem,
                "# Issuer: hub\n-----BEGIN CERTIFICATE-----\n"
                        + Base64.getMimeEncoder().encodeToString(certificate.getEncoded())
                        + "\n-----END CERTIFICATE-----\n");
        char[] password = "test".toCharArray();
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        store.setKeyEntry("hub", keys.getPrivate(), password, new Certificate[] {certificate});
        KeyManagerFactory managers = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
        managers.init(store, password);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(managers.getKeyManagers(), null, null);
        return context;
    }
}

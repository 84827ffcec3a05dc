package org.steelworks.ops.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.admin.doctor.ControlProbeResult.Outcome;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.JoinKeys;

/** Tests {@link ControlProbe}, the TLS connectivity check for control nodes, against loopback servers. */
@Timeout(60)
@Faults(63)
class ControlProbeTest {
    private static final String LOOPBACK = "127.0.0.1";

    @TempDir
    Path dir;

    private CertificateAuthority authority;

    @BeforeEach
    void createAuthority() throws IOException {
        authority = CertificateAuthority.create(dir.resolve("authority"));
    }

    private static JoinKeys keys(CertificateAuthority authority, String host) throws IOException {
        return JoinKeys.of(bundle(authority, host));
    }

    private static JoinBundle bundle(CertificateAuthority authority, String host) throws IOException {
        return JoinBundle.issue(authority, "a", host, 7701, 7710, List.of("gpu"), List.of("b:7701"), null);
    }

    private static ControlProbe probe(SSLContext context) {
        return new ControlProbe(context, Duration.ofSeconds(2), Duration.ofMillis(500));
    }

    private ControlProbeResult probeServer(ServerSocket server) throws IOException {
        return probe(keys(authority, LOOPBACK).context()).probe(LOOPBACK, server.getLocalPort());
    }

    /** Starts a server that requires a client certificate, as nodes do, and then only reads. */
    private static ServerSocket startTlsServer(JoinKeys keys) throws IOException {
        SSLServerSocket server = (SSLServerSocket)
                keys.context().getServerSocketFactory().createServerSocket(0, 5, InetAddress.getByName(LOOPBACK));
        server.setNeedClientAuth(true);
        serve(server);
        return server;
    }

    private static void serve(ServerSocket server) {
        Thread thread = new Thread(() -> {
            try (Socket socket = server.accept()) {
                while (socket.getInputStream().read() >= 0) {
                    // Read until the client disconnects.
                }
            } catch (IOException e) {
                // The client or the test closed the socket.
                return;
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    @Test
    void shouldConnectToAServerWithTheSameCa() throws IOException {
        try (ServerSocket server = startTlsServer(keys(authority, LOOPBACK))) {
            ControlProbeResult result = probeServer(server);

            assertThat(result)
                    .isEqualTo(new ControlProbeResult(LOOPBACK, LOOPBACK, server.getLocalPort(), Outcome.ACCEPTED, ""));
        }
    }

    @Test
    void shouldDistinguishAWrongAuthorityFromAWrongHost() throws IOException {
        CertificateAuthority other = CertificateAuthority.create(dir.resolve("other"));
        try (ServerSocket server = startTlsServer(keys(other, LOOPBACK))) {
            assertThat(probeServer(server).outcome()).isEqualTo(Outcome.UNTRUSTED_CA);
        }
        try (ServerSocket server = startTlsServer(keys(authority, "192.0.2.7"))) {
            assertThat(probeServer(server).outcome()).isEqualTo(Outcome.HOSTNAME_MISMATCH);
        }
    }

    @Test
    void shouldDetectARejectedClientCertificate() throws IOException, GeneralSecurityException {
        JoinBundle memberBundle = bundle(authority, LOOPBACK);
        JoinBundle untrustedBundle = bundle(CertificateAuthority.create(dir.resolve("other")), LOOPBACK);
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(
                new ByteArrayInputStream(untrustedBundle.keyStore()),
                untrustedBundle.password().toCharArray());
        KeyManagerFactory factory = KeyManagerFactory.getInstance("PKIX");
        factory.init(keys, untrustedBundle.password().toCharArray());
        KeyStore trustStore = KeyStore.getInstance("PKCS12");
        trustStore.load(
                new ByteArrayInputStream(memberBundle.trustStore()),
                memberBundle.password().toCharArray());
        TrustManagerFactory trustManagerFactory = TrustManagerFactory.getInstance("PKIX");
        trustManagerFactory.init(trustStore);
        SSLContext untrustedContext = SSLContext.getInstance("TLSv1.3");
        untrustedContext.init(factory.getKeyManagers(), trustManagerFactory.getTrustManagers(), null);

        JoinKeys nodeKeys = JoinKeys.of(memberBundle);
        // Repeat, because the server may close before or after the client has sent the end of the handshake.
        for (int attempt = 0; attempt < 40; attempt++) {
            try (ServerSocket server = startTlsServer(nodeKeys)) {
                ControlProbeResult result = probe(untrustedContext).probe(LOOPBACK, server.getLocalPort());
                assertThat(result.outcome()).as(result.detail()).isEqualTo(Outcome.CLIENT_CERTIFICATE_REJECTED);
            }
        }
    }

    @Test
    void shouldTimeOutOnAServerWithoutTls() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 5, InetAddress.getByName(LOOPBACK))) {
            serve(silent);

            assertThat(probeServer(silent).outcome()).isEqualTo(Outcome.NO_TLS);
        }
    }

    @Test
    void shouldDetectAClosedPort() throws IOException {
        ServerSocket closed = new ServerSocket(0, 5, InetAddress.getByName(LOOPBACK));
        closed.close();
        int port = closed.getLocalPort();

        assertThat(probe(keys(authority, LOOPBACK).context())
                        .probe(LOOPBACK, port)
                        .outcome())
                .isEqualTo(Outcome.CONNECTION_REFUSED);
    }
}

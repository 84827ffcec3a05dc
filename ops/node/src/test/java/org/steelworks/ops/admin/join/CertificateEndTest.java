package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.node.CertificateEnd;
import org.steelworks.ops.admin.join.Certificates.Issuer;

/** Reads the key stores that this package writes. */
class CertificateEndTest {
    private static final String PASSWORD = "secret";
    private static final Duration MONTH = Duration.ofDays(30);

    @TempDir
    Path dir;

    /** Stores a node's key, and returns its certificate and that of its authority. */
    private List<X509Certificate> store(Instant issued) throws Exception {
        Issuer issuer = new Issuer(Certificates.name("authority", List.of()), Certificates.generateKeyPair());
        X509Certificate root = Certificates.root(issuer);
        KeyPair keys = Certificates.generateKeyPair();
        X509Certificate node = Certificates.machine(
                issuer, Certificates.name("node-1", List.of()), keys.getPublic(), List.of("127.0.0.1"), issued);
        Files.write(dir.resolve("node.p12"), Certificates.keyStore("node", keys.getPrivate(), PASSWORD, node, root));
        return List.of(node, root);
    }

    private long endMs(String keyStore, String password) throws Exception {
        Path passwordFile = Files.writeString(dir.resolve("password"), password + "\n");
        return CertificateEnd.earliestMs(
                ConfigFactory.parseMap(Map.of("key-store", keyStore, "password-file", passwordFile.toString()))
                        .atPath("steel.cluster.tls"));
    }

    private long endMs(String password) throws Exception {
        return endMs(dir.resolve("node.p12").toString(), password);
    }

    @Test
    void shouldReturnTheEndOfTheNodesCertificateIfItComesFirst() throws Exception {
        List<X509Certificate> chain = store(Instant.now().minus(MONTH));

        assertThat(endMs(PASSWORD)).isEqualTo(endOf(chain.get(0))).isLessThan(endOf(chain.get(1)));
    }

    @Test
    void shouldReturnTheEndOfTheAuthorityIfItComesFirst() throws Exception {
        List<X509Certificate> chain = store(Instant.now().plus(MONTH));

        assertThat(endMs(PASSWORD)).isEqualTo(endOf(chain.get(1))).isLessThan(endOf(chain.get(0)));
    }

    private static long endOf(X509Certificate certificate) {
        return certificate.getNotAfter().toInstant().toEpochMilli();
    }

    @Test
    void shouldReturnZeroWithoutAReadableCertificate() throws Exception {
        assertThat(endMs("", PASSWORD)).as("without TLS").isZero();
        assertThat(endMs(PASSWORD)).as("a missing file").isZero();

        store(Instant.now());
        assertThat(endMs("wrong")).as("a wrong password").isZero();

        Files.writeString(dir.resolve("node.p12"), "not a key store");
        assertThat(endMs(PASSWORD)).as("a damaged file").isZero();
    }
}

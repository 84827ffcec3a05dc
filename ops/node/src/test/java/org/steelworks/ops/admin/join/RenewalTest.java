package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that certificates pass strict openssl verification, and that legacy certificates without key identifier and key
 * usage extensions can be renewed.
 */
@Timeout(60)
class RenewalTest {
    private static final String HOST = "127.0.0.1";
    private static final String PASSWORD = "password";
    private static final List<String> CONTROL = List.of(HOST + ":7701");
    private static final X500Name AUTHORITY = new X500Name("CN=steelworks authority");

    @TempDir
    Path dir;

    @Test
    @Tag("needs-openssl")
    void shouldIssueCertificatesThatStrictClientsAccept() throws Exception {
        JoinBundle bundle = issue(CertificateAuthority.create(dir.resolve("new")));

        assertThat(verifyStrictly(bundle, "sslserver")).endsWith(": OK");
        assertThat(verifyStrictly(bundle, "sslclient")).endsWith(": OK");
        assertThat(certificate(bundle).getExtendedKeyUsage())
                .as("serverAuth and clientAuth")
                .containsExactly("1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2");
    }

    @Test
    @Tag("needs-openssl")
    void shouldRenewAnOldClusterOneMachineAtATime() throws Exception {
        JoinBundle old = createLegacyCluster();
        JoinBundle issuedBeforeRenewal = issue(CertificateAuthority.open(dir));
        assertThat(verifyStrictly(old, "sslserver")).contains("verification failed");

        assertThat(Renewal.renew(dir)).containsExactly(dir.resolve("node-1.join"));

        JoinBundle renewed = JoinBundle.read(dir.resolve("node-1.join"));
        assertThat(verifyStrictly(renewed, "sslserver")).endsWith(": OK");
        assertThat(verifyStrictly(issue(CertificateAuthority.open(dir)), "sslserver"))
                .endsWith(": OK");
        List<SSLContext> all = List.of(
                JoinKeys.of(old).context(),
                JoinKeys.of(issuedBeforeRenewal).context(),
                JoinKeys.of(renewed).context());
        for (SSLContext server : all) {
            for (SSLContext client : all) {
                assertConnects(client, server);
            }
        }
    }

    @Test
    void shouldChangeNothingIfAFileBelongsToAnotherCluster() throws Exception {
        createLegacyCluster();
        issue(CertificateAuthority.create(dir.resolve("other"))).write(dir.resolve("stranger.join"));
        byte[] authority = Files.readAllBytes(dir.resolve(CertificateAuthority.KEY_FILE));

        assertThatThrownBy(() -> Renewal.renew(dir)).hasMessageContaining("stranger.join belongs to another cluster");
        assertThat(dir.resolve(CertificateAuthority.KEY_FILE)).hasBinaryContent(authority);
    }

    private static JoinBundle issue(CertificateAuthority authority) throws IOException {
        return JoinBundle.issue(authority, "gpu-2", HOST, 7701, 7710, List.of("gpu"), CONTROL, null);
    }

    private static X509Certificate certificate(JoinBundle bundle) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(
                new ByteArrayInputStream(bundle.keyStore()), bundle.password().toCharArray());
        return (X509Certificate) store.getCertificate("node");
    }

    private String verifyStrictly(JoinBundle bundle, String purpose) throws Exception {
        Path authority =
                Files.writeString(dir.resolve("ca.pem"), JoinKeys.of(bundle).authority());
        String encoded =
                Base64.getMimeEncoder().encodeToString(certificate(bundle).getEncoded());
        Path node = Files.writeString(
                dir.resolve("node.pem"), "-----BEGIN CERTIFICATE-----\n" + encoded + "\n-----END CERTIFICATE-----\n");
        Process openssl = new ProcessBuilder(
                        "openssl",
                        "verify",
                        "-x509_strict",
                        "-purpose",
                        purpose,
                        "-CAfile",
                        authority.toString(),
                        node.toString())
                .redirectErrorStream(true)
                .start();
        return new String(openssl.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    }

    private static void assertConnects(SSLContext client, SSLContext server) throws Exception {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket listening = server.getServerSocketFactory().createServerSocket(0, 1, loopback)) {
            ((SSLServerSocket) listening).setNeedClientAuth(true);
            FutureTask<Void> greeting = new FutureTask<>(() -> {
                try (Socket accepted = listening.accept()) {
                    accepted.getOutputStream().write(7);
                }
                return null;
            });
            new Thread(greeting).start();
            try (Socket socket = client.getSocketFactory().createSocket(loopback, listening.getLocalPort())) {
                assertThat(socket.getInputStream().read()).isEqualTo(7);
            }
            greeting.get();
        }
    }

    /**
     * Writes a legacy CA and join file. Their only X.509 extensions are basic constraints and the node's subject
     * alternative name.
     */
    private JoinBundle createLegacyCluster() throws Exception {
        KeyPair authorityKeys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        KeyPair nodeKeys = KeyPairGenerator.getInstance("EC").generateKeyPair();
        X509Certificate authority = legacyCertificate(AUTHORITY, authorityKeys, authorityKeys);
        X509Certificate node = legacyCertificate(new X500Name("CN=node-1"), nodeKeys, authorityKeys);
        Files.write(dir.resolve("authority.p12"), store("authority", authorityKeys, authority));
        Files.writeString(dir.resolve("authority.password"), PASSWORD);
        Files.writeString(dir.resolve("data.key"), "key");
        JoinBundle bundle = new JoinBundle(
                1,
                "node-1",
                HOST,
                7701,
                7710,
                List.of("control"),
                CONTROL,
                node.getNotAfter().toInstant(),
                store("node", nodeKeys, node, authority),
                store("authority", null, authority),
                PASSWORD,
                "key",
                null,
                null);
        bundle.write(dir.resolve("node-1.join"));
        return bundle;
    }

    private static X509Certificate legacyCertificate(X500Name subject, KeyPair subjectKeys, KeyPair signer)
            throws Exception {
        boolean isCa = subject.equals(AUTHORITY);
        Instant now = Instant.now();
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                AUTHORITY,
                isCa ? BigInteger.ONE : BigInteger.TWO,
                Date.from(now.minus(Duration.ofDays(1))),
                Date.from(now.plus(Duration.ofDays(1))),
                subject,
                subjectKeys.getPublic());
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(isCa));
        if (!isCa) {
            builder.addExtension(
                    Extension.subjectAlternativeName,
                    false,
                    new GeneralNames(new GeneralName(GeneralName.iPAddress, HOST)));
        }
        return new JcaX509CertificateConverter()
                .getCertificate(
                        builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate())));
    }

    /** Creates a key store, or a trust store if {@code keys} is null. */
    private static byte[] store(String alias, KeyPair keys, X509Certificate... chain) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        if (keys == null) {
            store.setCertificateEntry(alias, chain[0]);
        } else {
            store.setKeyEntry(alias, keys.getPrivate(), PASSWORD.toCharArray(), chain);
        }
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.store(out, PASSWORD.toCharArray());
        return out.toByteArray();
    }
}

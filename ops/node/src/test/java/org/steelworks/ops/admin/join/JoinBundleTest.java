package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.NodeFile;

class JoinBundleTest {
    @TempDir
    Path dir;

    private JoinBundle issue(String node, String host) throws IOException {
        Path folder = dir.resolve("authority");
        CertificateAuthority authority = Files.exists(folder.resolve(CertificateAuthority.KEY_FILE))
                ? CertificateAuthority.open(folder)
                : CertificateAuthority.create(folder);
        return JoinBundle.issue(authority, node, host, 7701, 7710, List.of("gpu"), List.of("127.0.0.1:7701"), null);
    }

    private static X509Certificate certificate(byte[] store, String password, String alias) throws Exception {
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(new ByteArrayInputStream(store), password.toCharArray());
        return (X509Certificate) keys.getCertificate(alias);
    }

    @Test
    void shouldIssueASignedCertificateForTheHost() throws Exception {
        JoinBundle bundle = issue("gpu-2", "192.0.2.7");
        JoinBundle dnsNameBundle = issue("gpu-3", "gpu-3.example.org");

        X509Certificate nodeCertificate = certificate(bundle.keyStore(), bundle.password(), "node");
        nodeCertificate.verify(
                certificate(bundle.trustStore(), bundle.password(), "authority").getPublicKey());
        assertThat(nodeCertificate.getSubjectAlternativeNames()).containsExactly(List.of(7, "192.0.2.7"));
        assertThat(nodeCertificate.getBasicConstraints())
                .as("the node certificate is not a CA")
                .isEqualTo(-1);
        assertThat(certificate(dnsNameBundle.keyStore(), dnsNameBundle.password(), "node")
                        .getSubjectAlternativeNames())
                .containsExactly(List.of(2, "gpu-3.example.org"));
    }

    @Test
    void shouldUnpackIntoNodeSettings() throws IOException {
        Path file = dir.resolve("gpu-2.join");
        issue("gpu-2", "127.0.0.1").write(file);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
                .isEqualTo("rw-------");

        Path settings = JoinBundle.read(file).unpack(dir.resolve("node"), 3, false);

        assertThat(NodeFile.read(settings, LocalSettings.NONE).description())
                .isEqualTo("gpu-2 [gpu] at 127.0.0.1:7701, joins 127.0.0.1:7701");
        assertThat(Files.readString(settings)).contains("worker.slots = 3");
    }

    @Test
    void shouldConfigureSharedStorageOnControlNodes() throws IOException {
        List<String> control = List.of("127.0.0.1:7701", "127.0.0.2:7701", "127.0.0.3:7701");
        JobStorage jobs = JobStorage.of("postgresql://steel:canary@10.0.0.9/mill", "", Path.of("/shared/steel"), false);
        Path file = dir.resolve("node-2.join");
        JoinBundle.issue(
                        CertificateAuthority.create(dir.resolve("authority")),
                        "node-2",
                        "127.0.0.2",
                        7701,
                        7710,
                        List.of("control"),
                        control,
                        jobs)
                .write(file);

        JoinBundle bundle = JoinBundle.read(file);
        Path settings = bundle.unpack(dir.resolve("node"), 0, false);

        assertThat(NodeFile.read(settings, LocalSettings.NONE).seedNodesText())
                .isEqualTo("127.0.0.1:7701 or 127.0.0.2:7701 or 127.0.0.3:7701");
        assertThat(Files.readString(settings))
                .contains("control-nodes = 3", "dir = \"/shared/steel\"", "url = \"jdbc:postgresql://10.0.0.9/mill\"")
                .doesNotContain("canary");
        assertThat(bundle.toString()).doesNotContain("canary");
    }

    @Test
    void shouldExplainWhyAMachineCannotUseTheFile() throws IOException {
        JoinBundle bundle = issue("gpu-2", "127.0.0.1");
        Instant now = Instant.now();

        assertThat(bundle.refusal(now, "")).isEmpty();
        assertThat(bundle.toString()).doesNotContain(bundle.password()).doesNotContain(bundle.dataKey());
        assertThat(bundle.refusal(now.plus(4000, ChronoUnit.DAYS), ""))
                .startsWith("its certificate expired on ")
                .contains("steel cert node gpu-2 --host 127.0.0.1");
        assertThat(issue("gpu-3", "192.0.2.7").refusal(now, "")).startsWith("it is for the machine at 192.0.2.7");
        assertThat(issue("gpu-3", "192.0.2.7").refusal(now, "0.0.0.0")).isEmpty();
        assertThat(BindAddress.validationError("192.0.2.7"))
                .startsWith("'192.0.2.7' is not an address of this machine");
        assertThat(BindAddress.validationError("::")).contains("nodes use IPv4 only");
        assertThat(issue("gpu-4", "::1").refusal(now, "")).contains("nodes use IPv4 only");
    }

    @Test
    void shouldRejectInvalidJoinFiles() throws IOException {
        Path truncated = dir.resolve("cut.join");
        issue("gpu-2", "127.0.0.1").write(truncated);
        Files.write(truncated, java.util.Arrays.copyOf(Files.readAllBytes(truncated), 500));

        assertThatThrownBy(() -> JoinBundle.read(truncated))
                .hasMessageContaining("or was truncated when it was copied");
        assertThatThrownBy(() -> JoinBundle.read(dir.resolve("none.join")))
                .hasMessageContaining("there is no such file");
        Path other = Files.writeString(dir.resolve("other.join"), "{\"format\": 2}");
        assertThatThrownBy(() -> JoinBundle.read(other)).hasMessageContaining("from another version of steel");
    }

    @Test
    void shouldNotOverwriteAnExistingAuthority() throws IOException {
        issue("gpu-2", "127.0.0.1");

        assertThatThrownBy(() -> CertificateAuthority.create(dir.resolve("authority")))
                .hasMessageContaining("already has a certificate authority");
        assertThatThrownBy(() -> CertificateAuthority.open(dir)).hasMessageContaining("steel cert init --host ADDRESS");
    }

    @Test
    void shouldRejectALoopbackHostnameIfTheControlNodeIsRemote() throws IOException {
        assertThat(issue("gpu-2", "localhost").loopbackProblem()).isEmpty();

        JoinBundle bundle = JoinBundle.issue(
                CertificateAuthority.open(dir.resolve("authority")),
                "gpu-3",
                "localhost",
                7701,
                7710,
                List.of("gpu"),
                List.of("192.0.2.7:7701"),
                null);

        assertThat(bundle.refusal(Instant.now(), "")).startsWith("localhost resolves to a loopback address here");
    }

    @Test
    void shouldOnlyWarnAboutALoopbackHostnameIfAllControlNodesAreLocal() {
        HostLocation resolvesToLoopback = new HostLocation(true, true, true, List.of("10.0.0.2"));
        HostLocation remoteHost = new HostLocation(true, false, false, List.of("10.0.0.2"));

        LoopbackRule.Problem problem = LoopbackRule.decide("mill", resolvesToLoopback, List.of(resolvesToLoopback))
                .orElseThrow();
        assertThat(problem.fatal()).isFalse();
        assertThat(problem.advice()).contains("/etc/hosts", "10.0.0.2");
        assertThat(LoopbackRule.decide("mill", resolvesToLoopback, List.of(resolvesToLoopback, remoteHost))
                        .orElseThrow()
                        .fatal())
                .isTrue();
        assertThat(LoopbackRule.decide("127.0.0.2", resolvesToLoopback, List.of(resolvesToLoopback)))
                .isEmpty();
    }

    @Test
    void shouldMergeLocalSettings() throws IOException {
        Path settings = issue("gpu-2", "127.0.0.1").unpack(dir.resolve("node"), 3, false);
        Path local =
                Files.writeString(dir.resolve("local.conf"), "steel.worker.threads = 8\nsteel.aeron.udp-mtu = 8192");

        LocalNode.Options options =
                NodeFile.read(settings, NodeFile.local(local)).options();

        assertThat(options.threads()).isEqualTo(8);
        assertThat(options.slots()).isEqualTo(3);
        assertThat(options.settings())
                .containsEntry("steel.aeron.udp-mtu", 8192)
                .containsKey("steel.aeron.key-file");
    }
}

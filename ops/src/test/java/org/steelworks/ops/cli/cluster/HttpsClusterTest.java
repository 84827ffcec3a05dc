package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.LocalSettings;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.NodeFile;

/** Tests a control node's external HTTPS endpoint, bound to a second loopback address. */
@Timeout(180)
class HttpsClusterTest {
    private static final String EXTERNAL_HOST = "127.0.0.2";

    @TempDir
    Path dir;

    private LocalNode start() throws Exception {
        Path certificates = dir.resolve("c");
        CliRun result = CliRun.of(
                "cert",
                "init",
                "--host",
                EXTERNAL_HOST,
                "--port",
                FreePort.find(),
                "--data-port",
                0,
                "--dir",
                certificates);
        assertThat(result.exitCode()).as(result.err()).isZero();
        Path settings = JoinBundle.read(certificates.resolve("node-1.join")).unpack(dir.resolve("node"), 0, true);
        LocalNode.Options options = NodeFile.read(settings, LocalSettings.NONE).options();
        return LocalNode.start(new LocalNode.Options(options.dir(), 0, 1, 0, options.settings()));
    }

    @Test
    void shouldServeClientsThatTrustItsCa() throws Exception {
        try (LocalNode node = start()) {
            String url = node.externalUrl().orElseThrow();
            Path authority = dir.resolve("node").resolve("ca.pem");
            assertThat(url).startsWith("https://" + EXTERNAL_HOST + ":");

            CliRun withCa = CliRun.of("status", "--cluster", url, "--ca", authority, "--token-file", node.tokenFile());
            assertThat(withCa.exitCode()).as(withCa.err()).isZero();
            assertThat(withCa.out()).contains("@" + EXTERNAL_HOST + ":");

            CliRun withoutCa = CliRun.of("status", "--cluster", url, "--token-file", node.tokenFile());
            assertThat(withoutCa.exitCode()).isEqualTo(3);
            assertThat(withoutCa.err()).contains("not signed by a trusted authority", "--ca FILE or STEEL_CA");

            assertThat(node.url()).startsWith("http://127.0.0.1:");
            assertThat(CliRun.of("jobs", "--cluster", node.url(), "--token-file", node.tokenFile())
                            .exitCode())
                    .isZero();
        }
    }

    @Test
    void shouldRejectAnInvalidCaFile() throws Exception {
        Path invalidCa = Files.writeString(dir.resolve("none.pem"), "none");
        Path token = Files.writeString(dir.resolve("token"), "t");

        CliRun run = CliRun.of("status", "--ca", invalidCa, "--token-file", token);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("--ca " + invalidCa + " cannot be read as a CA certificate");
    }
}

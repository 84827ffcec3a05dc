package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.cli.CliRun;

class CertCommandTest {
    private static final String[] SHARED_STORAGE_OPTIONS = {
        "--database", "postgresql://steel:canary@10.0.0.9/mill", "--jobs-dir", "/shared/steel"
    };

    @TempDir
    Path dir;

    private CliRun cert(String subcommand, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of("cert", subcommand, "--dir", dir.resolve("certificates")));
        all.addAll(List.of(arguments));
        return CliRun.of(all.toArray());
    }

    private JoinBundle bundle(String node) throws Exception {
        return JoinBundle.read(dir.resolve("certificates").resolve(node + JoinBundle.EXTENSION));
    }

    @Test
    void shouldCreateAJoinFilePerMachine() throws Exception {
        assertThat(cert("init", "--host", "10.0.0.1").exitCode()).isZero();
        CliRun second = cert("node", "gpu-2", "--host", "10.0.0.2");

        assertThat(second.exitCode()).as(second.err()).isZero();
        assertThat(second.err()).contains("On 10.0.0.2: steel node --join gpu-2.join");
        assertThat(bundle("node-1").roles()).containsExactly("control", "data", "gpu");
        assertThat(bundle("node-1").jobs()).isNull();
        assertThat(bundle("gpu-2").control()).containsExactly("10.0.0.1:7701");
    }

    /** Browsers apply the name constraints of a trusted certificate, and so does OpenSSL. */
    @Test
    @Tag("needs-openssl")
    void shouldGiveBrowsersACertificateThatVouchesOnlyForTheControlNodes() throws Exception {
        cert("init", "--host", "10.0.0.1");
        cert("node", "site", "--host", "bank.example");

        assertThat(verifyForBrowser("node-1")).endsWith(": OK");
        assertThat(verifyForBrowser("site")).contains("permitted subtree violation");
    }

    private String verifyForBrowser(String node) throws Exception {
        JoinBundle bundle = bundle(node);
        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(new ByteArrayInputStream(bundle.keyStore()), bundle.password().toCharArray());
        Path certificate = Files.write(
                dir.resolve(node + ".der"), keys.getCertificate("node").getEncoded());
        Process openssl = new ProcessBuilder(
                        "openssl",
                        "verify",
                        "-CAfile",
                        dir.resolve("certificates/browser.pem").toString(),
                        certificate.toString())
                .redirectErrorStream(true)
                .start();
        return openssl.inputReader().readAllAsString().strip();
    }

    private Invitation.Terms invite(Object... arguments) throws Exception {
        return Invitation.read(Path.of(cert("invite", arguments).out().strip()))
                .orElseThrow()
                .terms();
    }

    @Test
    void shouldGiveAnEphemeralInvitationLimitsThatSuitAFleet() throws Exception {
        cert("init", "--host", "10.0.0.1");

        assertThat(List.of(
                        invite(),
                        invite("--ephemeral"),
                        invite("--ephemeral", "--dismiss-after=10s", "--uses=2", "--expires=1h")))
                .extracting(
                        Invitation.Terms::uses,
                        terms -> Duration.between(terms.made(), terms.expires()),
                        Invitation.Terms::dismissAfterSeconds)
                .containsExactly(
                        tuple(1, Duration.ofHours(12), 0L),
                        tuple(1000, Duration.ofDays(3650), 600L),
                        tuple(2, Duration.ofHours(1), 10L));
        assertThat(cert("invite", "--dismiss-after=1m").err()).contains("--dismiss-after requires --ephemeral");
        assertThat(cert("invite", "--ephemeral", "--dismiss-after=9s").err()).contains("give at least 10s");
    }

    @Test
    void shouldListAllControlNodesInEveryJoinFile() throws Exception {
        List<Object> arguments = new ArrayList<>(List.of("--host", "10.0.0.1,10.0.0.2,10.0.0.3"));
        arguments.addAll(List.of(SHARED_STORAGE_OPTIONS));
        CliRun result = cert("init", arguments.toArray());
        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out().lines()).hasSize(3);
        assertThat(result.out() + result.err()).doesNotContain("canary");
        assertThat(cert("node", "gpu-4", "--host", "10.0.0.4").exitCode()).isZero();

        for (String node : List.of("node-1", "node-3", "gpu-4")) {
            assertThat(bundle(node).control())
                    .as(node)
                    .containsExactly("10.0.0.1:7701", "10.0.0.2:7701", "10.0.0.3:7701");
        }
        assertThat(bundle("node-3").jobs()).isEqualTo(bundle("node-1").jobs()).isNotNull();
        assertThat(bundle("gpu-4").jobs()).as("workers need no database").isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "'10.0.0.1,10.0.0.2', node-1, with two",
        "'10.0.0.1,10.0.0.1,10.0.0.1', node-1, each on its own machine",
        "'10.0.0.1,10.0.0.2,10.0.0.3', node-1, a different name for each address",
        "'10.0.0.1,10.0.0.2,10.0.0.3', 'a,b,c', give both --database and --jobs-dir",
    })
    void shouldRejectInvalidControlNodeConfigurations(String hosts, String names, String reason) {
        CliRun refused = cert("init", "--host", hosts, "--name", names);

        assertThat(refused.exitCode()).isEqualTo(2);
        assertThat(refused.err()).contains(reason);
        assertThat(dir.resolve("certificates")).doesNotExist();
    }

    @Test
    void shouldRenewAllJoinFilesAndPreserveTheirSettings() throws Exception {
        List<Object> arguments = new ArrayList<>(List.of("--host", "10.0.0.1,10.0.0.2,10.0.0.3", "--port", 7801));
        arguments.addAll(List.of(SHARED_STORAGE_OPTIONS));
        assertThat(cert("init", arguments.toArray()).exitCode()).isZero();
        JoinBundle before = bundle("node-2");

        CliRun renewed = cert("renew");

        assertThat(renewed.exitCode()).as(renewed.err()).isZero();
        assertThat(renewed.out().lines()).hasSize(3);
        assertThat(bundle("node-2").keyStore()).isNotEqualTo(before.keyStore());
        assertThat(bundle("node-2"))
                .usingRecursiveComparison()
                .ignoringFields("keyStore", "trustStore", "password", "expires", "enrolmentKey")
                .isEqualTo(before);
    }

    @ParameterizedTest
    @CsvSource({
        "::1, IPv6",
        "[::1], IPv6",
        "2001:db8::7, IPv6",
        "10.0.0.1:7701, includes a port",
        "10.0.0.256, IPv4 address"
    })
    void shouldRefuseAnUnusableHostBeforeWritingAnything(String host, String reason) {
        CliRun init = cert("init", "--host", host);
        assertThat(init.exitCode()).isEqualTo(2);
        assertThat(init.err()).contains(host, reason);
        assertThat(dir.resolve("certificates")).doesNotExist();

        assertThat(cert("init", "--host", "10.0.0.1").exitCode()).isZero();
        assertThat(cert("node", "gpu-2", "--host", host).err()).contains(host, reason);
        assertThat(dir.resolve("certificates/gpu-2.join")).doesNotExist();
    }

    @Test
    void shouldReadTheDatabasePasswordFromAFile() throws Exception {
        Path file = Files.writeString(dir.resolve("password"), "p@ss/word\n");

        CliRun result = cert(
                "init",
                "--host",
                "127.0.0.1",
                "--database",
                "postgresql://steel@127.0.0.1/steel",
                "--database-password-file",
                file,
                "--jobs-dir",
                dir.resolve("jobs"));

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(bundle("node-1").jobs().password()).isEqualTo("p@ss/word");
    }

    @Test
    void shouldKeepAliasesWhenRenewing() throws Exception {
        assertThat(cert("init", "--host=10.0.0.1", "--alias=https://steel.example")
                        .err())
                .contains("without a port");
        assertThat(cert("init", "--host=10.0.0.1", "--alias=steel.example,192.0.2.9")
                        .exitCode())
                .isZero();
        assertThat(cert("renew").exitCode()).isZero();

        KeyStore keys = KeyStore.getInstance("PKCS12");
        keys.load(
                new ByteArrayInputStream(bundle("node-1").keyStore()),
                bundle("node-1").password().toCharArray());
        assertThat(((X509Certificate) keys.getCertificate(keys.aliases().nextElement())).getSubjectAlternativeNames())
                .containsExactly(List.of(7, "10.0.0.1"), List.of(2, "steel.example"), List.of(7, "192.0.2.9"));
    }
}

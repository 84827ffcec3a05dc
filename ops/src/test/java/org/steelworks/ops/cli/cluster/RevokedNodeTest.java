package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.ActorNotFound;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.node.JoinRefusals;
import org.steelworks.core.node.Node;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.core.node.PeerCertificates;
import org.steelworks.ops.admin.join.Enrolment;
import org.steelworks.ops.admin.join.EnrolmentOptions;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.RegistryService;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;

/**
 * Tests that the control node enforces certificate claims and revocation, even if the joining nodes do no validation
 * and never contact the certificate registry.
 */
@Timeout(300)
class RevokedNodeTest {
    private static final Duration DEADLINE = Duration.ofSeconds(90);

    @TempDir
    Path dir;

    private final List<CompletableFuture<Node>> nodes = new ArrayList<>();

    @AfterEach
    void stop() {
        List<CompletableFuture<?>> shutdowns = new ArrayList<>();
        nodes.forEach(node -> shutdowns.add(node.thenCompose(Node::leave)));
        shutdowns.forEach(CompletableFuture::join);
    }

    private String runCertCommand(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of("cert"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--dir", dir.resolve("certs")));
        CliRun run = CliRun.of(all.toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out().strip();
    }

    private NodeSettings settings(JoinBundle bundle, String overrides) throws IOException {
        Path folder = dir.resolve(bundle.node());
        Config config = ConfigFactory.parseString(overrides)
                .withFallback(ConfigFactory.parseMap(
                        Map.of("steel.node.dir", folder.resolve("state").toString())))
                .withFallback(
                        ConfigFactory.parseFile(bundle.unpack(folder, 0, false).toFile()))
                .withFallback(ConfigFactory.load());
        return NodeSettings.from(config);
    }

    /** Starts a node in the background, because a node with the control role blocks until it has joined. */
    private CompletableFuture<Node> start(NodeSettings settings) {
        CompletableFuture<Node> node = CompletableFuture.supplyAsync(
                () -> Node.start(settings, incarnation -> Behaviors.empty()), task -> new Thread(task).start());
        nodes.add(node);
        return node;
    }

    private JoinBundle enrol(Invitation invitation, String name) throws IOException {
        return new Enrolment(invitation, new EnrolmentOptions(name, null, 0, 0, dir.resolve(name), "")).enrolIfNeeded();
    }

    private static void ping(Node from, Node to) {
        from.system()
                .classicSystem()
                .actorSelection(to.system().address() + "/system/cluster")
                .resolveOne(Duration.ofSeconds(2))
                .toCompletableFuture()
                .join();
    }

    @Test
    void shouldRejectUncertifiedRolesOrNamesAndRevokedCertificates() throws Exception {
        JoinBundle controlBundle =
                JoinBundle.read(Path.of(runCertCommand("init", "--host", "127.0.0.1", "--port", FreePort.find())));
        NodeSettings settings = settings(controlBundle, "");
        Node control = start(settings).join();
        PeerCertificates peers = PeerCertificates.of(control.system());
        try (RegistryService registry = RegistryService.start(
                controlBundle, dir.resolve("node-1"), settings.jobs().database(), null)) {
            registry.serve("", control::system);
            Invitation invitation = Invitation.read(Path.of(runCertCommand("invite", "--uses", 2)))
                    .orElseThrow();
            Path file = Path.of(runCertCommand("node", "filed", "--host", "127.0.0.1", "--port", 0));
            JoinBundle workerBundle = JoinBundle.read(file);

            var unused = start(settings(
                    enrol(invitation, "promoted"), "steel.node { roles = [control], port = " + FreePort.find() + " }"));
            unused = start(settings(enrol(invitation, "renamed"), "steel.node.name = other"));
            Node worker = start(settings(workerBundle, "")).join();

            await().atMost(DEADLINE).untilAsserted(() -> {
                assertThat(JoinRefusals.reason("promoted")).contains("claims the role control");
                assertThat(JoinRefusals.reason("renamed")).contains("claims the name other");
                assertThat(peers.members()).containsOnlyKeys("node-1", "filed");
                ping(worker, control);
            });

            runCertCommand("revoke", "filed");

            assertThat(file).doesNotExist();
            assertThat(peers.members()).containsOnlyKeys("node-1");
            assertThat(Files.readString(dir.resolve("node-1/revoked.txt"))).startsWith("filed ");
            assertThatThrownBy(() -> ping(worker, control)).hasCauseInstanceOf(ActorNotFound.class);
            Node restarted = start(settings(workerBundle, "")).join();
            assertThatThrownBy(() -> ping(restarted, control)).hasCauseInstanceOf(ActorNotFound.class);
            assertThat(peers.members()).containsOnlyKeys("node-1");

            unused = start(settings(
                    JoinBundle.read(Path.of(runCertCommand("node", "filed", "--host", "127.0.0.1", "--port", 0))), ""));
            await().atMost(DEADLINE)
                    .untilAsserted(() -> assertThat(peers.members()).containsOnlyKeys("node-1", "filed"));
        }
    }

    @Test
    void shouldEnrolWithAnInvitationUntilItIsRevoked() throws Exception {
        JoinBundle controlBundle =
                JoinBundle.read(Path.of(runCertCommand("init", "--host", "127.0.0.1", "--port", FreePort.find())));
        NodeSettings settings = settings(controlBundle, "");
        Node control = start(settings).join();
        try (RegistryService registry = RegistryService.start(
                controlBundle, dir.resolve("node-1"), settings.jobs().database(), null)) {
            registry.serve("", control::system);
            Path file = dir.resolve("workers.invite");
            runCertCommand("invite", "--uses", 8, "--expires", "12h", "--roles", "data", "--out", file);
            Invitation invitation = Invitation.read(file).orElseThrow();
            assertThat(enrol(invitation, "early").roles()).containsExactly("data");

            runCertCommand("revoke", "--invitation", file);

            assertThatThrownBy(() -> enrol(invitation, "late")).hasMessageContaining("revoked");
        }
    }
}

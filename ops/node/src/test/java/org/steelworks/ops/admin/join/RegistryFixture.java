package org.steelworks.ops.admin.join;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;

/** A control node's registry server, with real TLS and a real database. */
abstract class RegistryFixture {
    static final String HOST = "127.0.0.1";
    static final List<String> GPU = List.of("gpu");

    @TempDir
    Path dir;

    Path certificates;
    JoinBundle control;
    /** The registrar of the first control node, as it was started for the test. */
    Registrar firstRegistrar;

    private final List<RegistryServer> servers = new ArrayList<>();

    Database database() throws Exception {
        return new Database(
                Database.Kind.H2,
                "jdbc:h2:file:" + dir.resolve("journal") + ";DATABASE_TO_UPPER=false",
                "",
                "",
                1,
                null);
    }

    /** Returns a control port whose registry port (control port + 100) is free. */
    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName(HOST))) {
            return socket.getLocalPort() - 100;
        }
    }

    static JoinBundle createCluster(Path folder, int port) throws IOException {
        List<String> address = List.of(HOST + ":" + port);
        JoinBundle bundle = JoinBundle.issue(
                CertificateAuthority.create(folder), "node-1", HOST, port, 0, List.of("control"), address, null);
        bundle.write(folder.resolve("node-1.join"));
        Files.write(folder.resolve("control"), address);
        return bundle;
    }

    Registrar startRegistry(int port) throws Exception {
        JoinKeys keys = JoinKeys.of(control);
        Registrar registrar = new Registrar(control, keys.caCertificate(), new RegistryDatabase(database()), Map::of);
        registrar.fetchLocal(0);
        servers.add(new RegistryServer(new InetSocketAddress(HOST, port + 100), keys.context(), registrar));
        return registrar;
    }

    @BeforeEach
    void start() throws Exception {
        certificates = dir.resolve("certs");
        control = createCluster(certificates, freePort());
        firstRegistrar = startRegistry(control.port());
    }

    @AfterEach
    void stop() throws IOException {
        for (RegistryServer server : servers) {
            server.close();
        }
    }

    Invitation invite(int uses) throws IOException {
        return Invitation.issue(certificates, uses, Duration.ofHours(1), GPU, Duration.ZERO);
    }

    JoinBundle enrol(Invitation invitation, String name, String folder, String host) throws IOException {
        return new Enrolment(invitation, new EnrolmentOptions(name, host, 0, 0, dir.resolve(folder), ""))
                .enrolIfNeeded();
    }

    JoinBundle enrol(Invitation invitation, String name) throws IOException {
        return enrol(invitation, name, name, null);
    }

    void assertRefused(Invitation invitation, String name, String host, String cause) {
        assertThatThrownBy(() -> enrol(invitation, name, "refused", host)).hasMessageContaining(cause);
        assertThat(dir.resolve("refused")).doesNotExist();
    }

    static Invitation withControlPort(Invitation invitation, int port) {
        return new Invitation(
                1, List.of(HOST + ":" + port), invitation.authority(), invitation.invitation(), invitation.signature());
    }
}

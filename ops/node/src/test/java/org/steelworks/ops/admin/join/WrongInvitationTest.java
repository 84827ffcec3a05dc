package org.steelworks.ops.admin.join;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;
import org.steelworks.core.testkit.Fuzzed;
import org.steelworks.core.testkit.MalformedInputs;
import org.steelworks.core.testkit.SeedExtension;

/** Fuzzes the parsing of invitation files and the handling of registry requests. */
@ExtendWith(SeedExtension.class)
class WrongInvitationTest implements Fuzzed {
    private static final long MAX_MEMORY = 1L << 28;

    @Test
    void shouldAcceptOrCleanlyRejectMutatedInputs(@TempDir Path folder, Random random) throws Exception {
        for (MalformedInputs reader : readers(folder)) {
            reader.run(150, random);
        }
    }

    @Override
    public List<MalformedInputs> readers(Path folder) throws Exception {
        Path certificates = folder.resolve("certs");
        List<String> control = List.of("127.0.0.1:7701");
        CertificateAuthority authority = CertificateAuthority.create(certificates);
        JoinBundle controlBundle =
                JoinBundle.issue(authority, "node-1", "127.0.0.1", 7701, 0, List.of("control"), control, null);
        Files.write(certificates.resolve(CertificateAuthority.CONTROL_FILE), control);
        Invitation invitation = Invitation.issue(certificates, 1, Duration.ofHours(1), List.of("gpu"), Duration.ZERO);
        Path file = folder.resolve("workers.invite");
        invitation.write(file);
        Registrar registrar = new Registrar(
                controlBundle,
                authority.certificate(),
                new RegistryDatabase(new Database(Database.Kind.H2, "jdbc:h2:mem:", "", "", 1, null)),
                Map::of);
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        byte[] key = Certificates.generateKeyPair().getPublic().getEncoded();
        RegistryProtocol.write(request, new RegistryProtocol.Enrol(invitation, "a", "a.example", key, new byte[70]));
        return List.of(
                new MalformedInputs(
                        List.of(Files.readAllBytes(file)),
                        IOException.class,
                        MAX_MEMORY,
                        input -> Invitation.read(Files.write(file, input))),
                new MalformedInputs(
                        List.of(request.toByteArray()),
                        IOException.class,
                        MAX_MEMORY,
                        input -> registrar.handle(
                                RegistryProtocol.read(
                                        new ByteArrayInputStream(input), RegistryProtocol.Request.class, 1 << 20),
                                Optional.empty(),
                                InetAddress.getLoopbackAddress())));
    }
}

package org.steelworks.ops.admin.join;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.steelworks.ops.admin.join.JoinJson.JSON;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * A signed token file with which several machines can enrol in a cluster. It contains no private key; the CA's
 * signature of its terms acts as the bearer secret.
 *
 * @param control {@code host:port} of the control nodes
 * @param authority the CA certificate, which a machine uses to verify the control nodes
 * @param invitation the {@link Terms} as JSON, exactly as they were signed
 */
public record Invitation(int format, List<String> control, byte[] authority, String invitation, byte[] signature) {
    public static final String EXTENSION = ".invite";

    /** The regular expression for invitation ids. */
    public static final String ID_PATTERN = "[0-9a-f]{12}";

    private static final int FORMAT = 1;
    private static final long MAX_BYTES = 1 << 20;
    private static final int ID_LENGTH = 13;

    /**
     * The terms of an invitation.
     *
     * @param reserved the names of the machines that had a join file when the invitation was issued
     * @param dismissAfterSeconds the absence after which an ephemeral machine is dismissed, or 0 if the machines stay.
     *     It is then omitted, so that earlier releases read the terms.
     */
    public record Terms(
            String id,
            int uses,
            Instant made,
            Instant expires,
            List<String> roles,
            List<String> reserved,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) long dismissAfterSeconds) {
        /** Whether machines are dismissed when they stay away. {@code uses} then limits those enrolled at one time. */
        public boolean ephemeral() {
            return dismissAfterSeconds > 0;
        }
    }

    /**
     * Creates an invitation signed by the CA stored in {@code folder}.
     *
     * @param dismissAfter the absence after which a machine is dismissed, or zero if the machines stay
     */
    public static Invitation issue(Path folder, int uses, Duration lifetime, List<String> roles, Duration dismissAfter)
            throws IOException {
        CertificateAuthority authority = CertificateAuthority.open(folder);
        List<String> reserved = new ArrayList<>();
        for (Path file : Renewal.joinFiles(folder)) {
            JoinBundle bundle = JoinBundle.read(file);
            if (bundle.roles().contains("control") && bundle.enrolmentKey() == null) {
                throw new IOException(file + " has no enrolment key, because an earlier version made it: run steel"
                        + " cert renew, and restart each control node with its new file");
            }
            reserved.add(bundle.node());
        }
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        String id = UUID.randomUUID().toString().substring(0, ID_LENGTH).replace("-", "");
        String terms = JSON.writeValueAsString(
                new Terms(id, uses, now, now.plus(lifetime), roles, reserved, dismissAfter.toSeconds()));
        try {
            return new Invitation(
                    FORMAT,
                    Files.readAllLines(folder.resolve(CertificateAuthority.CONTROL_FILE)),
                    authority.certificate().getEncoded(),
                    terms,
                    authority.sign(terms.getBytes(UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IOException("the invitation cannot be signed: " + e.getMessage(), e);
        }
    }

    /** Reads a file; empty if it is not an invitation. */
    public static Optional<Invitation> read(Path file) throws IOException {
        if (!Files.isRegularFile(file)
                || Files.size(file) > MAX_BYTES
                || !new String(Files.readAllBytes(file), UTF_8).matches("(?s).*\"invitation\"\\s*:.*")) {
            return Optional.empty();
        }
        String corruptFileMessage =
                file + " is a damaged invitation: copy it again, or make a new one with steel cert invite";
        try {
            Invitation parsed = JSON.readValue(file.toFile(), Invitation.class);
            if (parsed == null
                    || parsed.format() != FORMAT
                    || parsed.authority() == null
                    || parsed.control() == null
                    || parsed.control().isEmpty()
                    || !parsed.control().stream()
                            .allMatch(address -> address != null && address.matches(".+:[0-9]{1,5}"))
                    || !parsed.signedBy(parsed.root())) {
                throw new IOException(corruptFileMessage);
            }
            return Optional.of(parsed);
        } catch (JsonProcessingException | GeneralSecurityException e) {
            throw new IOException(corruptFileMessage, e);
        }
    }

    public void write(Path file) throws IOException {
        Secrets.replace(file, JSON.writerWithDefaultPrettyPrinter().writeValueAsBytes(this));
    }

    public Terms terms() throws IOException {
        return JSON.readValue(invitation, Terms.class);
    }

    X509Certificate root() throws GeneralSecurityException {
        return Certificates.parse(authority);
    }

    boolean signedBy(X509Certificate root) throws GeneralSecurityException {
        return invitation != null
                && signature != null
                && Certificates.verify(root.getPublicKey(), invitation.getBytes(UTF_8), signature);
    }
}

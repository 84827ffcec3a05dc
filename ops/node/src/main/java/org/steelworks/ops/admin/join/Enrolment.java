package org.steelworks.ops.admin.join;

import static org.steelworks.ops.admin.join.JoinJson.JSON;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.steelworks.ops.admin.join.RegistryClient.Refusal;
import org.steelworks.ops.admin.join.RegistryProtocol.Check;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrol;
import org.steelworks.ops.admin.join.RegistryProtocol.Enrolled;
import org.steelworks.ops.admin.join.RegistryProtocol.Usable;

/** Exchanges an invitation for this machine's join file, and stores that in the node's folder. Blocking. */
public final class Enrolment {
    /** The name of the join file in the node's folder. */
    public static final String FILE = "enrolled" + JoinBundle.EXTENSION;

    /**
     * Holds the key pair of a request that has no reply yet. A retry sends the same key, so it does not consume another
     * use of the invitation.
     */
    static final String PENDING_FILE = "enrolment.key";

    private static final int DEFAULT_PORT = 7701;
    private static final int DEFAULT_DATA_PORT = 7710;

    private final Invitation invitation;
    private final X509Certificate root;
    private final RegistryClient client;
    private final Path folder;
    /** Null if the folder has no valid enrolment. */
    private final JoinBundle previousBundle;
    /** Why the enrolment in the folder is no longer valid, or empty. */
    private final String revocationReason;

    private final String name;
    private final String host;
    private final int port;
    private final int dataPort;

    private record PendingKey(byte[] publicKey, byte[] privateKey) {}

    /**
     * Determines the node's name, address and ports, without changing anything.
     *
     * @throws IOException if they cannot be used
     */
    public Enrolment(Invitation invitation, EnrolmentOptions applicant) throws IOException {
        this.invitation = invitation;
        try {
            this.root = invitation.root();
            this.client = new RegistryClient(JoinKeys.anonymous(root), invitation.control());
        } catch (GeneralSecurityException e) {
            throw new IOException("the invitation's authority cannot be read: " + e.getMessage(), e);
        }
        this.folder = applicant.folder();
        JoinBundle stored = stored(applicant);
        this.revocationReason = stored == null ? "" : revocation(stored);
        this.previousBundle = revocationReason.isEmpty() ? stored : null;
        this.name = stored == null ? applicant.nameOrDefault() : stored.node();
        if (applicant.host() != null) {
            this.host = applicant.host();
        } else if (stored != null
                && applicant.addressError(stored.host(), invitation.control()).isEmpty()) {
            this.host = stored.host();
        } else {
            this.host = EnrolmentOptions.localAddressFor(invitation.control());
        }
        this.port = Objects.requireNonNullElse(applicant.port(), stored == null ? DEFAULT_PORT : stored.port());
        this.dataPort = Objects.requireNonNullElse(
                applicant.dataPort(), stored == null ? DEFAULT_DATA_PORT : stored.dataPort());
        if (applicant.bind().isEmpty() && HostRule.validationError(host).isEmpty()) {
            HostLocation.requireResolved(host);
        }
        String refusal = applicant.addressError(host, invitation.control());
        if (!refusal.isEmpty()) {
            throw new IOException(refusal);
        }
    }

    private JoinBundle stored(EnrolmentOptions applicant) throws IOException {
        if (!Files.exists(folder.resolve(FILE))) {
            return null;
        }
        JoinBundle stored = JoinBundle.read(folder.resolve(FILE));
        if (!JoinKeys.of(stored).caCertificate().getPublicKey().equals(root.getPublicKey())) {
            throw new IOException(folder + " holds a node of another cluster: choose another folder with --dir");
        }
        if (applicant.name() != null && !applicant.name().equals(stored.node())) {
            throw new IOException(folder + " holds the node " + stored.node() + ": choose another folder with --dir");
        }
        return stored;
    }

    /**
     * Returns why the stored enrolment is revoked or dismissed, or an empty string if it is not. Also returns an empty string if no
     * control node responds, in which case the running node detects the revocation later.
     */
    private static String revocation(JoinBundle stored) {
        try {
            return RegistryService.revocationReason(stored);
        } catch (IOException e) {
            return "";
        }
    }

    public String name() {
        return name;
    }

    public String host() {
        return host;
    }

    public int port() {
        return port;
    }

    public int dataPort() {
        return dataPort;
    }

    /** Returns the join file of an earlier enrolment, if it is still valid for this address. */
    public Optional<JoinBundle> existing() {
        return Optional.ofNullable(previousBundle)
                .filter(bundle -> bundle.host().equals(host))
                .map(bundle -> bundle.withPorts(port, dataPort));
    }

    /** Whether the machine has a key that may already have consumed a use of the invitation. */
    public boolean hasKey() {
        return previousBundle != null || Files.exists(folder.resolve(PENDING_FILE));
    }

    /**
     * Checks with a control node whether this machine could enrol, without consuming a use of the invitation.
     *
     * @return the invitation's remaining uses
     */
    public int check() throws IOException {
        // Run the checks that need no control node first.
        String refusal = EnrolmentRule.refusal(Registry.EMPTY, invitation.terms(), name, Set.of(), Instant.now());
        if (refusal.isEmpty()) {
            try {
                return client.send(new Check(invitation, name, host), Usable.class)
                        .usesLeft();
            } catch (Refusal e) {
                refusal = e.getMessage();
            }
        }
        throw new Refusal(revocationReason.isEmpty() ? refusal : revocationReason + "; " + refusal);
    }

    /**
     * Returns the machine's join file, enrolling first unless the folder has a valid one. A refused enrolment leaves no
     * new file.
     */
    public JoinBundle enrolIfNeeded() throws IOException {
        JoinBundle bundle = existing().orElse(null);
        if (bundle == null) {
            try {
                bundle = enrol();
            } catch (GeneralSecurityException e) {
                throw new IOException("the key in " + folder + " cannot be used: " + e.getMessage(), e);
            }
        }
        bundle.write(folder.resolve(FILE));
        Files.deleteIfExists(folder.resolve(PENDING_FILE));
        return bundle;
    }

    private JoinBundle enrol() throws IOException, GeneralSecurityException {
        boolean firstAttempt = !hasKey();
        boolean hadFolder = Files.isDirectory(folder);
        if (firstAttempt) {
            check();
        }
        KeyPair pair = previousBundle == null
                ? pendingKey()
                : JoinKeys.of(previousBundle).keyPair();
        byte[] proof = Certificates.sign(pair.getPrivate(), Enrol.signedPayload(name, host));
        Enrolled response;
        try {
            response = client.send(
                    new Enrol(invitation, name, host, pair.getPublic().getEncoded(), proof), Enrolled.class);
        } catch (Refusal e) {
            if (firstAttempt) {
                Files.delete(folder.resolve(PENDING_FILE));
                if (!hadFolder) {
                    Files.delete(folder);
                }
            }
            throw e;
        } catch (NotReachableYet e) {
            throw e;
        } catch (IOException e) {
            throw new IOException(e.getMessage() + ". Repeat the command: that does not count as another use", e);
        }
        CertificateAuthority.Credentials identity = CertificateAuthority.Credentials.of(
                pair.getPrivate(),
                response.dataKey(),
                Certificates.parse(response.certificate()),
                Certificates.parse(response.issuer()),
                root);
        return JoinBundle.enrolled(identity, name, host, response.roles(), invitation.control())
                .withPorts(port, dataPort);
    }

    private KeyPair pendingKey() throws IOException, GeneralSecurityException {
        Path file = folder.resolve(PENDING_FILE);
        if (!Files.exists(file)) {
            KeyPair pair = Certificates.generateKeyPair();
            Secrets.makeFolder(folder);
            Secrets.replace(
                    file,
                    JSON.writeValueAsBytes(new PendingKey(
                            pair.getPublic().getEncoded(), pair.getPrivate().getEncoded())));
            return pair;
        }
        PendingKey stored = JSON.readValue(file.toFile(), PendingKey.class);
        KeyFactory factory = KeyFactory.getInstance("EC");
        return new KeyPair(
                factory.generatePublic(new X509EncodedKeySpec(stored.publicKey())),
                factory.generatePrivate(new PKCS8EncodedKeySpec(stored.privateKey())));
    }
}

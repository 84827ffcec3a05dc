package org.steelworks.ops.admin.join;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.node.MachineCertificate;
import org.steelworks.ops.admin.join.Certificates.Issuer;

/** A cluster's private certificate authority. Any holder of a certificate that it signed is a full member. */
public final class CertificateAuthority {
    /** The file in the authority's folder that lists the addresses of the control nodes, one per line. */
    public static final String CONTROL_FILE = "control";

    /** The file in the authority's folder that a browser may trust. */
    private static final String BROWSER_FILE = "browser.pem";

    /** The key store in the authority's folder. */
    static final String KEY_FILE = "authority.p12";

    private static final String PASSWORD_FILE = "authority.password";
    private static final String DATA_KEY_FILE = "data.key";
    /** Key store aliases for the authority and for a machine's key. */
    static final String CA_ALIAS = "authority";

    static final String NODE_ALIAS = "node";

    private final PrivateKey key;
    private final X509Certificate certificate;
    private final String dataKey;

    private CertificateAuthority(PrivateKey key, X509Certificate certificate, String dataKey) {
        this.dataKey = dataKey;
        this.key = key;
        this.certificate = certificate;
    }

    /**
     * The credentials of a node.
     *
     * @param keyStore a PKCS12 store with the node's key and certificate
     * @param trustStore a PKCS12 store with the authority's certificate
     * @param password the password of both stores
     * @param dataKey the secret that protects traffic between machines outside the control link
     */
    record Credentials(byte[] keyStore, byte[] trustStore, String password, String dataKey, Instant expires) {
        /** @param chain the certificate chain, from the machine to the root */
        static Credentials of(PrivateKey key, String dataKey, X509Certificate... chain)
                throws GeneralSecurityException, IOException {
            String password = Certificates.randomSecret();
            return new Credentials(
                    Certificates.keyStore(NODE_ALIAS, key, password, chain),
                    Certificates.bytes(Certificates.trustStore(chain[chain.length - 1]), password),
                    password,
                    dataKey,
                    chain[0].getNotAfter().toInstant());
        }
    }

    /**
     * Creates an authority. Fails if the folder already has one, because nodes of the old authority could not connect
     * to nodes of the new one.
     */
    public static CertificateAuthority create(Path folder) throws IOException {
        Path file = folder.resolve(KEY_FILE);
        if (Files.exists(file)) {
            throw new IOException(
                    folder + " already has a certificate authority: add machines to its cluster with steel cert node,"
                            + " or name another folder with --dir");
        }
        try {
            KeyPair pair = Certificates.generateKeyPair();
            X509Certificate root =
                    Certificates.root(new Issuer(Certificates.name("steelworks authority", List.of()), pair));
            String password = Certificates.randomSecret();
            Secrets.makeFolder(folder);
            Secrets.write(folder.resolve(PASSWORD_FILE), password.getBytes(UTF_8));
            String dataKey = Certificates.randomSecret();
            storeDataKey(folder, dataKey);
            // Write the key store last, because its presence marks the authority as complete.
            Secrets.write(file, Certificates.keyStore(CA_ALIAS, pair.getPrivate(), password, root));
            return new CertificateAuthority(pair.getPrivate(), root, dataKey);
        } catch (GeneralSecurityException e) {
            throw new IOException("no key can be made: " + e.getMessage(), e);
        }
    }

    public static CertificateAuthority open(Path folder) throws IOException {
        Path file = folder.resolve(KEY_FILE);
        if (!Files.exists(file)) {
            throw new IOException(
                    folder + " has no certificate authority: create one with steel cert init --host ADDRESS, or name"
                            + " its folder with --dir");
        }
        try {
            String password = Files.readString(folder.resolve(PASSWORD_FILE)).strip();
            KeyStore store = Certificates.load(Files.readAllBytes(file), password);
            return new CertificateAuthority(
                    (PrivateKey) store.getKey(CA_ALIAS, password.toCharArray()),
                    (X509Certificate) store.getCertificate(CA_ALIAS),
                    Files.readString(folder.resolve(DATA_KEY_FILE)).strip());
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Stores the data plane key that future join files will contain. */
    static void storeDataKey(Path folder, String dataKey) throws IOException {
        Secrets.replace(folder.resolve(DATA_KEY_FILE), dataKey.getBytes(UTF_8));
    }

    /**
     * Signs the authority's certificate again and stores it in {@code folder}. Key and name stay the same, so machines with the
     * old certificate and machines with the new one trust each other.
     */
    CertificateAuthority renew(Path folder) throws IOException {
        try {
            X509Certificate renewed = Certificates.root(issuer());
            String password = Files.readString(folder.resolve(PASSWORD_FILE)).strip();
            Secrets.replace(folder.resolve(KEY_FILE), Certificates.keyStore(CA_ALIAS, key, password, renewed));
            return new CertificateAuthority(key, renewed, dataKey);
        } catch (GeneralSecurityException e) {
            throw new IOException("the authority in " + folder + " cannot be renewed: " + e.getMessage(), e);
        }
    }

    /** Writes a certificate that vouches only for the control nodes whose join files are in the folder, and returns its file. */
    public Path writeForBrowsers(Path folder) throws IOException {
        List<String> hosts = new ArrayList<>();
        for (Path file : Renewal.joinFiles(folder)) {
            JoinBundle bundle = JoinBundle.read(file);
            if (bundle.roles().contains("control") && isIssuerOf(bundle)) {
                hosts.addAll(JoinKeys.of(bundle).hosts());
            }
        }
        try {
            return Files.writeString(folder.resolve(BROWSER_FILE), JoinKeys.pem(Certificates.rootFor(issuer(), hosts)));
        } catch (GeneralSecurityException e) {
            throw new IOException(BROWSER_FILE + " cannot be made: " + e.getMessage(), e);
        }
    }

    /** Whether this authority issued the join file, before or after a renewal. */
    boolean isIssuerOf(JoinBundle bundle) throws IOException {
        return JoinKeys.of(bundle).caCertificate().getPublicKey().equals(certificate.getPublicKey());
    }

    X509Certificate certificate() {
        return certificate;
    }

    byte[] sign(byte[] content) throws GeneralSecurityException {
        return Certificates.sign(key, content);
    }

    private Issuer issuer() {
        return Issuer.of(certificate, key);
    }

    /** Generates a key pair and certificate for the machine at {@code host}, a DNS name or IP address. */
    Credentials issue(String name, String host, String... aliases) throws IOException {
        try {
            KeyPair pair = Certificates.generateKeyPair();
            X509Certificate machineCertificate = Certificates.machine(
                    issuer(),
                    Certificates.name(name, List.of()),
                    pair.getPublic(),
                    Stream.concat(Stream.of(host), Stream.of(aliases)).toList(),
                    Instant.now());
            return Credentials.of(pair.getPrivate(), dataKey, machineCertificate, certificate);
        } catch (GeneralSecurityException e) {
            throw new IOException("no certificate for " + host + " can be made: " + e.getMessage(), e);
        }
    }

    /**
     * Creates a key store with a new intermediate CA. A control node uses it to sign the certificates of invited
     * machines.
     */
    byte[] createEnrolmentCa(String node, String password) throws IOException {
        try {
            KeyPair pair = Certificates.generateKeyPair();
            X509Certificate intermediate = Certificates.intermediate(
                    issuer(), Certificates.name(node, List.of(MachineCertificate.ENROLMENT_UNIT)), pair.getPublic());
            return Certificates.keyStore(CA_ALIAS, pair.getPrivate(), password, intermediate, certificate);
        } catch (GeneralSecurityException e) {
            throw new IOException("no enrolment authority for " + node + " can be made: " + e.getMessage(), e);
        }
    }
}

package org.steelworks.ops.join;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.Date;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** The private authority of a cluster: whoever has a certificate that it signed is a full member. */
public final class Authority {
    /** Within a folder of an authority. */
    static final String KEY_FILE = "authority.p12";

    private static final String PASSWORD_FILE = "authority.password";
    private static final String DATA_KEY_FILE = "data.key";
    /** Names in key stores: of the authority, and of a machine's key. */
    static final String CA = "authority";

    static final String NODE = "node";

    static final String TYPE = "PKCS12";

    private static final int PASSWORD_BYTES = 24;
    private static final int SERIAL_BITS = 120;
    private static final long DAYS = 3650;
    /** So much before it is made a certificate is valid: clocks of other machines may be behind. */
    static final Duration EARLIER = Duration.ofDays(1);

    private static final SecureRandom RANDOM = new SecureRandom();

    private final PrivateKey key;
    private final X509Certificate certificate;
    private final String dataKey;

    private Authority(PrivateKey key, X509Certificate certificate, String dataKey) {
        this.dataKey = dataKey;
        this.key = key;
        this.certificate = certificate;
    }

    /**
     * What a node needs to be a member.
     *
     * @param keyStore PKCS12 with its key and certificate
     * @param trustStore PKCS12 with the authority's certificate
     * @param password of both
     * @param dataKey secret of what goes between machines beside the control link
     */
    record Identity(byte[] keyStore, byte[] trustStore, String password, String dataKey, Instant expires) {}

    /** Makes an authority, and refuses where there is one: nodes of the old one could not speak with new ones. */
    public static Authority create(Path folder) throws IOException {
        Path file = folder.resolve(KEY_FILE);
        if (Files.exists(file)) {
            throw new IOException(
                    folder + " has an authority already: add machines to its cluster with steel cert node,"
                            + " or name another folder with --dir");
        }
        try {
            KeyPair pair = pair();
            X500Name name = name("steelworks authority");
            X509Certificate own = signed(name, pair.getPublic(), name, pair, null);
            String password = password();
            KeyStore store = empty();
            store.setKeyEntry(CA, pair.getPrivate(), password.toCharArray(), new X509Certificate[] {own});
            Secrets.makeFolder(folder);
            Secrets.write(folder.resolve(PASSWORD_FILE), bytes(password));
            String dataKey = password();
            Secrets.write(folder.resolve(DATA_KEY_FILE), bytes(dataKey));
            // last: with it there is an authority
            Secrets.write(file, bytes(store, password));
            return new Authority(pair.getPrivate(), own, dataKey);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("no key can be made: " + e.getMessage(), e);
        }
    }

    public static Authority open(Path folder) throws IOException {
        Path file = folder.resolve(KEY_FILE);
        if (!Files.exists(file)) {
            throw new IOException(
                    folder + " has no authority: make one with steel cert init --host ADDRESS, or name its folder with"
                            + " --dir");
        }
        try (InputStream in = Files.newInputStream(file)) {
            char[] password =
                    Files.readString(folder.resolve(PASSWORD_FILE)).strip().toCharArray();
            KeyStore store = KeyStore.getInstance(TYPE);
            store.load(in, password);
            return new Authority(
                    (PrivateKey) store.getKey(CA, password),
                    (X509Certificate) store.getCertificate(CA),
                    Files.readString(folder.resolve(DATA_KEY_FILE)).strip());
        } catch (GeneralSecurityException e) {
            throw new IOException(file + " cannot be read: " + e.getMessage(), e);
        }
    }

    /**
     * Signs the authority's certificate again and stores it in {@code folder}. Key and name stay the same, so machines with the
     * old certificate and machines with the new one trust each other.
     */
    Authority renew(Path folder) throws IOException {
        try {
            X500Name name = subject();
            X509Certificate own = signed(name, certificate.getPublicKey(), name, keys(), null);
            String password = Files.readString(folder.resolve(PASSWORD_FILE)).strip();
            KeyStore store = empty();
            store.setKeyEntry(CA, key, password.toCharArray(), new X509Certificate[] {own});
            Secrets.replace(folder.resolve(KEY_FILE), bytes(store, password));
            return new Authority(key, own, dataKey);
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("the authority in " + folder + " cannot be renewed: " + e.getMessage(), e);
        }
    }

    /** Whether this authority made the file, before or after a renewal. */
    boolean issued(JoinBundle bundle) throws IOException {
        return JoinKeys.of(bundle).authorityKey().equals(certificate.getPublicKey());
    }

    private X500Name subject() {
        return new X500Name(certificate.getSubjectX500Principal().getName());
    }

    private KeyPair keys() {
        return new KeyPair(certificate.getPublicKey(), key);
    }

    /** Signs a new key for a machine that others reach at {@code host}, a name or an address. */
    Identity issue(String name, String host) throws IOException {
        try {
            KeyPair pair = pair();
            boolean address = host.matches("[0-9.]+") || host.contains(":");
            GeneralNames hosts =
                    new GeneralNames(new GeneralName(address ? GeneralName.iPAddress : GeneralName.dNSName, host));
            X509Certificate own = signed(subject(), pair.getPublic(), name(name), keys(), hosts);
            String password = password();
            KeyStore keys = empty();
            keys.setKeyEntry(NODE, pair.getPrivate(), password.toCharArray(), new X509Certificate[] {own, certificate});
            KeyStore trusted = empty();
            trusted.setCertificateEntry(CA, certificate);
            return new Identity(
                    bytes(keys, password),
                    bytes(trusted, password),
                    password,
                    dataKey,
                    own.getNotAfter().toInstant());
        } catch (GeneralSecurityException | OperatorCreationException e) {
            throw new IOException("no certificate for " + host + " can be made: " + e.getMessage(), e);
        }
    }

    /**
     * A certificate with the extensions that RFC 5280 requires and strict clients check.
     *
     * @param hosts null for the authority's own
     */
    private static X509Certificate signed(
            X500Name issuer, PublicKey subjectKey, X500Name subject, KeyPair by, GeneralNames hosts)
            throws GeneralSecurityException, OperatorCreationException, IOException {
        Instant now = Instant.now();
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer,
                new BigInteger(SERIAL_BITS, RANDOM),
                Date.from(now.minus(EARLIER)),
                Date.from(now.plus(DAYS, ChronoUnit.DAYS)),
                subject,
                subjectKey);
        JcaX509ExtensionUtils identifiers = new JcaX509ExtensionUtils();
        builder.addExtension(Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(subjectKey));
        builder.addExtension(
                Extension.authorityKeyIdentifier, false, identifiers.createAuthorityKeyIdentifier(by.getPublic()));
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(hosts == null));
        if (hosts == null) {
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        } else {
            builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
            // a node both accepts and opens connections
            KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
            builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
            builder.addExtension(Extension.subjectAlternativeName, false, hosts);
        }
        return new JcaX509CertificateConverter()
                .getCertificate(builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(by.getPrivate())));
    }

    private static X500Name name(String common) {
        return new X500NameBuilder(BCStyle.INSTANCE).addRDN(BCStyle.CN, common).build();
    }

    private static KeyPair pair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
        return generator.generateKeyPair();
    }

    private static KeyStore empty() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(TYPE);
        store.load(null, null);
        return store;
    }

    private static byte[] bytes(KeyStore store, String password) throws GeneralSecurityException, IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.store(out, password.toCharArray());
        return out.toByteArray();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(java.nio.charset.StandardCharsets.UTF_8);
    }

    private static String password() {
        byte[] random = new byte[PASSWORD_BYTES];
        RANDOM.nextBytes(random);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    }
}

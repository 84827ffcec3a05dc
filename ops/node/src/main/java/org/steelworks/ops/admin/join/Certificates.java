package org.steelworks.ops.admin.join;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.GeneralSubtree;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.asn1.x509.NameConstraints;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.steelworks.core.node.MachineCertificate;

/** Makes keys, signatures, key stores, and certificates with the extensions that RFC 5280 requires and strict clients check. */
final class Certificates {
    private static final String STORE_TYPE = "PKCS12";
    private static final String SIGNATURE_ALGORITHM = "SHA256withECDSA";
    private static final int SECRET_BYTES = 24;
    private static final int SERIAL_BITS = 120;
    private static final long VALIDITY_DAYS = 3650;
    private static final SecureRandom RANDOM = new SecureRandom();

    private Certificates() {}

    /** The name and keys of a certificate's signer. */
    record Issuer(X500Name name, KeyPair keys) {
        static Issuer of(X509Certificate certificate, PrivateKey key) {
            return new Issuer(
                    X500Name.getInstance(certificate.getSubjectX500Principal().getEncoded()),
                    new KeyPair(certificate.getPublicKey(), key));
        }
    }

    /** Creates the self-signed certificate of a cluster's root CA. */
    static X509Certificate root(Issuer issuer) throws GeneralSecurityException, IOException {
        return signed(authority(issuer, issuer.name(), issuer.keys().getPublic(), new BasicConstraints(true)), issuer);
    }

    /** Creates a form of the root certificate that vouches only for these DNS names and IP addresses. */
    static X509Certificate rootFor(Issuer issuer, List<String> hosts) throws GeneralSecurityException, IOException {
        List<GeneralName> permitted = new ArrayList<>();
        for (String host : hosts) {
            boolean isAddress = alternativeName(host).getTagNo() == GeneralName.iPAddress;
            permitted.add(
                    isAddress
                            ? new GeneralName(GeneralName.iPAddress, host + (host.contains(":") ? "/128" : "/32"))
                            : alternativeName(host));
        }
        // A kind of name that the list lacks would be unlimited.
        permitted.add(new GeneralName(GeneralName.dNSName, "invalid"));
        permitted.add(new GeneralName(GeneralName.iPAddress, "0.0.0.0/32"));
        GeneralSubtree[] subtrees = permitted.stream().map(GeneralSubtree::new).toArray(GeneralSubtree[]::new);
        return signed(
                authority(issuer, issuer.name(), issuer.keys().getPublic(), new BasicConstraints(0))
                        .addExtension(Extension.nameConstraints, true, new NameConstraints(subtrees, null)),
                issuer);
    }

    /** Creates an intermediate CA certificate with path length 0, so that it can sign only machine certificates. */
    static X509Certificate intermediate(Issuer issuer, X500Name subject, PublicKey key)
            throws GeneralSecurityException, IOException {
        return signed(authority(issuer, subject, key, new BasicConstraints(0)), issuer);
    }

    private static JcaX509v3CertificateBuilder authority(
            Issuer issuer, X500Name subject, PublicKey key, BasicConstraints constraints)
            throws GeneralSecurityException, IOException {
        JcaX509v3CertificateBuilder builder = builder(issuer, subject, key, Instant.now());
        builder.addExtension(Extension.basicConstraints, true, constraints);
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign));
        return builder;
    }

    /** Creates the certificate for the machine with these DNS names or IP addresses. */
    static X509Certificate machine(Issuer issuer, X500Name subject, PublicKey key, List<String> hosts, Instant issued)
            throws GeneralSecurityException, IOException {
        JcaX509v3CertificateBuilder builder = builder(issuer, subject, key, issued);
        builder.addExtension(Extension.basicConstraints, true, new BasicConstraints(false));
        builder.addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
        // a node both accepts and opens connections
        KeyPurposeId[] purposes = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        builder.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
        builder.addExtension(
                Extension.subjectAlternativeName,
                false,
                new GeneralNames(hosts.stream()
                        .distinct()
                        .map(Certificates::alternativeName)
                        .toArray(GeneralName[]::new)));
        return signed(builder, issuer);
    }

    private static GeneralName alternativeName(String host) {
        boolean isIpAddress = host.matches("[0-9.]+") || host.contains(":");
        return new GeneralName(isIpAddress ? GeneralName.iPAddress : GeneralName.dNSName, host);
    }

    private static JcaX509v3CertificateBuilder builder(Issuer issuer, X500Name subject, PublicKey key, Instant issued)
            throws GeneralSecurityException, IOException {
        JcaX509v3CertificateBuilder builder = new JcaX509v3CertificateBuilder(
                issuer.name(),
                new BigInteger(SERIAL_BITS, RANDOM),
                Date.from(issued.minus(MachineCertificate.CLOCK_SKEW_MARGIN)),
                Date.from(issued.plus(VALIDITY_DAYS, ChronoUnit.DAYS)),
                subject,
                key);
        JcaX509ExtensionUtils identifiers = new JcaX509ExtensionUtils();
        builder.addExtension(Extension.subjectKeyIdentifier, false, identifiers.createSubjectKeyIdentifier(key));
        builder.addExtension(
                Extension.authorityKeyIdentifier,
                false,
                identifiers.createAuthorityKeyIdentifier(issuer.keys().getPublic()));
        return builder;
    }

    private static X509Certificate signed(X509v3CertificateBuilder builder, Issuer issuer)
            throws GeneralSecurityException {
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(builder.build(new JcaContentSignerBuilder(SIGNATURE_ALGORITHM)
                            .build(issuer.keys().getPrivate())));
        } catch (OperatorCreationException e) {
            throw new GeneralSecurityException(e.getMessage(), e);
        }
    }

    /** Builds a distinguished name from a common name and organizational units. */
    static X500Name name(String commonName, List<String> units) {
        return name(commonName, units, 0);
    }

    /** @param ephemeralNumber the number of an ephemeral machine, or 0 */
    static X500Name name(String commonName, List<String> units, long ephemeralNumber) {
        X500NameBuilder name = new X500NameBuilder(BCStyle.INSTANCE);
        if (ephemeralNumber != 0) {
            name.addRDN(BCStyle.UID, Long.toString(ephemeralNumber));
        }
        units.forEach(unit -> name.addRDN(BCStyle.OU, unit));
        return name.addRDN(BCStyle.CN, commonName).build();
    }

    static X509Certificate parse(byte[] encoded) throws GeneralSecurityException {
        return (X509Certificate)
                CertificateFactory.getInstance("X.509").generateCertificate(new ByteArrayInputStream(encoded));
    }

    static KeyPair generateKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"), RANDOM);
        return generator.generateKeyPair();
    }

    static byte[] sign(PrivateKey key, byte[] content) throws GeneralSecurityException {
        Signature signer = Signature.getInstance(SIGNATURE_ALGORITHM);
        signer.initSign(key);
        signer.update(content);
        return signer.sign();
    }

    static boolean verify(PublicKey key, byte[] content, byte[] signature) throws GeneralSecurityException {
        Signature verifier = Signature.getInstance(SIGNATURE_ALGORITHM);
        verifier.initVerify(key);
        verifier.update(content);
        try {
            return verifier.verify(signature);
        } catch (SignatureException malformed) {
            return false;
        }
    }

    /** A key store with one key. */
    static byte[] keyStore(String alias, PrivateKey key, String password, X509Certificate... chain)
            throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        store.setKeyEntry(alias, key, password.toCharArray(), chain);
        return bytes(store, password);
    }

    /** A key store that trusts one authority. */
    static KeyStore trustStore(X509Certificate authority) throws GeneralSecurityException, IOException {
        KeyStore store = emptyStore();
        store.setCertificateEntry(CertificateAuthority.CA_ALIAS, authority);
        return store;
    }

    static KeyStore load(byte[] bytes, String password) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(STORE_TYPE);
        store.load(new ByteArrayInputStream(bytes), password.toCharArray());
        return store;
    }

    static byte[] bytes(KeyStore store, String password) throws GeneralSecurityException, IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        store.store(out, password.toCharArray());
        return out.toByteArray();
    }

    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(STORE_TYPE);
        store.load(null, null);
        return store;
    }

    /** Generates a secret of 32 random URL-safe characters. */
    static String randomSecret() {
        byte[] random = new byte[SECRET_BYTES];
        RANDOM.nextBytes(random);
        return Base64.getUrlEncoder().withoutPadding().encodeToString(random);
    }
}

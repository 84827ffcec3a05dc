package org.steelworks.ops.admin.join;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.steelworks.core.node.MachineCertificate;

/** The key, certificate and trusted authority from a join file. */
public final class JoinKeys {
    private static final String ALGORITHM = "PKIX";
    private static final int PEM_LINE_LENGTH = 64;

    private final X509Certificate certificate;
    private final PrivateKey key;
    private final X509Certificate authority;
    private final SSLContext context;

    private JoinKeys(X509Certificate certificate, PrivateKey key, X509Certificate authority, SSLContext context) {
        this.authority = authority;
        this.certificate = certificate;
        this.key = key;
        this.context = context;
    }

    /** @throws IOException if the join file's keys cannot be read */
    public static JoinKeys of(JoinBundle bundle) throws IOException {
        try {
            char[] password = bundle.password().toCharArray();
            KeyStore keyStore = Certificates.load(bundle.keyStore(), bundle.password());
            KeyManagerFactory keys = KeyManagerFactory.getInstance(ALGORITHM);
            keys.init(keyStore, password);
            X509Certificate authority = (X509Certificate) Certificates.load(bundle.trustStore(), bundle.password())
                    .getCertificate(CertificateAuthority.CA_ALIAS);
            return new JoinKeys(
                    (X509Certificate) keyStore.getCertificate(CertificateAuthority.NODE_ALIAS),
                    (PrivateKey) keyStore.getKey(CertificateAuthority.NODE_ALIAS, password),
                    authority,
                    context(keys.getKeyManagers(), authority));
        } catch (GeneralSecurityException e) {
            throw new IOException("the keys in the " + bundle + " cannot be read: " + e.getMessage(), e);
        }
    }

    /** Creates a TLS context for a machine that has no certificate yet. */
    static SSLContext anonymous(X509Certificate authority) throws GeneralSecurityException, IOException {
        return context(new KeyManager[0], authority);
    }

    private static SSLContext context(KeyManager[] keys, X509Certificate authority)
            throws GeneralSecurityException, IOException {
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance(ALGORITHM);
        trustManagers.init(Certificates.trustStore(authority));
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(keys, trustManagers.getTrustManagers(), null);
        return context;
    }

    /** All names and addresses for which the certificate is valid. */
    List<String> hosts() throws IOException {
        try {
            return certificate.getSubjectAlternativeNames().stream()
                    .map(name -> name.get(1).toString())
                    .toList();
        } catch (GeneralSecurityException e) {
            throw new IOException("the names in the certificate cannot be read: " + e.getMessage(), e);
        }
    }

    /** The start of the certificate's validity. */
    public Instant validFrom() {
        return certificate.getNotBefore().toInstant();
    }

    /** Returns the certificate's issue time, according to the certificate authority's clock. */
    public Instant issuedAt() {
        return validFrom().plus(MachineCertificate.CLOCK_SKEW_MARGIN);
    }

    /** Returns the authority's public certificate in PEM format, for HTTPS clients. */
    String authority() throws IOException {
        return pem(authority);
    }

    static String pem(X509Certificate certificate) throws IOException {
        try {
            return "-----BEGIN CERTIFICATE-----\n"
                    + Base64.getMimeEncoder(PEM_LINE_LENGTH, new byte[] {'\n'}).encodeToString(certificate.getEncoded())
                    + "\n-----END CERTIFICATE-----\n";
        } catch (CertificateEncodingException e) {
            throw new IOException("the authority's certificate cannot be written: " + e.getMessage(), e);
        }
    }

    X509Certificate caCertificate() {
        return authority;
    }

    KeyPair keyPair() {
        return new KeyPair(certificate.getPublicKey(), key);
    }

    /** The TLS context for connections to other machines of the cluster. */
    public SSLContext context() {
        return context;
    }
}

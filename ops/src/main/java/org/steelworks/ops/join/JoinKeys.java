package org.steelworks.ops.join;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PublicKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Base64;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The key of a machine that joins, and whom it trusts. */
public final class JoinKeys {
    private static final String ALGORITHM = "PKIX";
    private static final int LINE = 64;

    private final X509Certificate certificate;
    private final X509Certificate authority;
    private final SSLContext context;

    private JoinKeys(X509Certificate certificate, X509Certificate authority, SSLContext context) {
        this.authority = authority;
        this.certificate = certificate;
        this.context = context;
    }

    /** @throws IOException where the file's keys cannot be read */
    public static JoinKeys of(JoinBundle bundle) throws IOException {
        try {
            char[] password = bundle.password().toCharArray();
            KeyStore own = store(bundle.keyStore(), password);
            KeyManagerFactory keys = KeyManagerFactory.getInstance(ALGORITHM);
            keys.init(own, password);
            TrustManagerFactory trusted = TrustManagerFactory.getInstance(ALGORITHM);
            KeyStore others = store(bundle.trustStore(), password);
            trusted.init(others);
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(keys.getKeyManagers(), trusted.getTrustManagers(), null);
            return new JoinKeys(
                    (X509Certificate) own.getCertificate(Authority.NODE),
                    (X509Certificate) others.getCertificate(Authority.CA),
                    context);
        } catch (GeneralSecurityException e) {
            throw new IOException("the keys in the " + bundle + " cannot be read: " + e.getMessage(), e);
        }
    }

    private static KeyStore store(byte[] bytes, char[] password) throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(Authority.TYPE);
        store.load(new ByteArrayInputStream(bytes), password);
        return store;
    }

    /** Beginning of the certificate. */
    public Instant validFrom() {
        return certificate.getNotBefore().toInstant();
    }

    /** When the certificate was made, by the clock of the authority's machine. */
    public Instant issued() {
        return validFrom().plus(Authority.EARLIER);
    }

    /** The authority's certificate as text, for whoever talks to the cluster by HTTPS; no secret. */
    String authority() throws IOException {
        try {
            return "-----BEGIN CERTIFICATE-----\n"
                    + Base64.getMimeEncoder(LINE, new byte[] {'\n'}).encodeToString(authority.getEncoded())
                    + "\n-----END CERTIFICATE-----\n";
        } catch (CertificateEncodingException e) {
            throw new IOException("the authority's certificate cannot be written: " + e.getMessage(), e);
        }
    }

    PublicKey authorityKey() {
        return authority.getPublicKey();
    }

    /** For connections with other machines of the cluster. */
    public SSLContext context() {
        return context;
    }
}

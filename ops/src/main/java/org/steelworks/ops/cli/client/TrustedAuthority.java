package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Collection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.steelworks.ops.cli.console.CommandFailure;

/** Builds the TLS context that trusts the CA of an HTTPS cluster. */
final class TrustedAuthority {
    private static final String VARIABLE = "STEEL_CA";

    private TrustedAuthority() {}

    /**
     * Trusts the given CA file, or else the file named by the environment variable. Returns null if neither is set,
     * which selects Java's default trust store.
     */
    static SSLContext find(Path caFile, String variable) {
        if (caFile != null) {
            return of(caFile, "--ca");
        }
        return variable == null || variable.isBlank() ? null : of(Path.of(variable.strip()), VARIABLE);
    }

    static SSLContext find(Path caFile) {
        return find(caFile, System.getenv(VARIABLE));
    }

    private static SSLContext of(Path file, String origin) {
        try (InputStream in = Files.newInputStream(file)) {
            Collection<? extends Certificate> certificates =
                    CertificateFactory.getInstance("X.509").generateCertificates(in);
            if (certificates.isEmpty()) {
                throw new GeneralSecurityException("the file contains no certificate");
            }
            KeyStore trustStore = KeyStore.getInstance("PKCS12");
            trustStore.load(null, null);
            for (Certificate certificate : certificates) {
                trustStore.setCertificateEntry("authority-" + trustStore.size(), certificate);
            }
            TrustManagerFactory trustManagers = TrustManagerFactory.getInstance("PKIX");
            trustManagers.init(trustStore);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trustManagers.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    origin + " " + file + " cannot be read as a CA certificate (" + e.getMessage()
                            + "): use the file ca.pem from the control node's folder",
                    e);
        }
    }
}

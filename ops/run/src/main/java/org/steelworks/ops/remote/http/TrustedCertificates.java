package org.steelworks.ops.remote.http;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Disk;

/**
 * Provides the trusted certificate authorities for all HTTP clients.
 */
public final class TrustedCertificates {
    private TrustedCertificates() {}

    /** Trusts the bundle that a variable of Python, curl or OpenSSL names, or else Java's default trust store. */
    static SSLSocketFactory socketFactory(Map<String, String> environment) throws HubException {
        HubCache variables = new HubCache(environment);
        Optional<String> variable = Stream.of("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "SSL_CERT_FILE")
                .filter(name -> variables.firstEnvValue(name).isPresent())
                .findFirst();
        if (variable.isEmpty()) {
            return HttpsURLConnection.getDefaultSSLSocketFactory();
        }
        Path bundle = Path.of(variables.firstEnvValue(variable.get()).orElseThrow());
        try {
            return socketFactory(bundle);
        } catch (IOException | GeneralSecurityException e) {
            throw new HubException(
                    HubException.Kind.FAILED,
                    variable.get() + " names " + bundle + ", which is not a readable file of PEM certificates",
                    "correct the variable or unset it");
        }
    }

    /** Creates sockets that trust only the authorities of a bundle. */
    public static SSLSocketFactory socketFactory(Path bundle) throws IOException, GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, fromBundle(bundle), null);
        return context.getSocketFactory();
    }

    /** Trusts only the authorities of a bundle. */
    public static TrustManager[] fromBundle(Path bundle) throws IOException, GeneralSecurityException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store(bundle));
        return trust.getTrustManagers();
    }

    /** @param bundle a PEM file, or a folder of certificates in OpenSSL's {@code c_rehash} layout */
    private static KeyStore store(Path bundle) throws IOException, GeneralSecurityException {
        List<Path> files = Files.isDirectory(bundle)
                ? Disk.list(
                        bundle,
                        file -> file.getFileName().toString().matches("[0-9a-f]{8}\\.[0-9]+")
                                && Files.isRegularFile(file))
                : List.of(bundle);
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Path file : files) {
            try (InputStream in = Files.newInputStream(file)) {
                for (Certificate certificate :
                        CertificateFactory.getInstance("X.509").generateCertificates(in)) {
                    store.setCertificateEntry("authority-" + store.size(), certificate);
                }
            }
        }
        if (store.size() == 0) {
            throw new CertificateException("the file contains no certificate");
        }
        return store;
    }
}

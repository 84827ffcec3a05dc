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
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.io.Disk;

/**
 * Provides the trusted certificate authorities for all HTTP clients.
 */
public final class TrustedCertificates {
    private static final String FOLDERS = "SSL_CERT_DIR";

    private TrustedCertificates() {}

    /** Creates sockets that trust what {@link #fromEnvironment} finds. */
    static SSLSocketFactory socketFactory(Map<String, String> environment) throws HubException {
        Optional<TrustManager[]> trust = fromEnvironment(environment, List.of());
        try {
            return trust.isEmpty() ? HttpsURLConnection.getDefaultSSLSocketFactory() : socketFactory(trust.get());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime has no TLS", e);
        }
    }

    /**
     * Trusts the bundle that a variable of Python, curl or OpenSSL names, or else Java's default trust store. The folders
     * in {@code SSL_CERT_DIR} add to either. Returns empty if no variable is set.
     *
     * @param preferred a client's own variables, which take precedence
     */
    public static Optional<TrustManager[]> fromEnvironment(Map<String, String> environment, List<String> preferred)
            throws HubException {
        HubCache variables = new HubCache(environment);
        Optional<String> variable = Stream.concat(
                        preferred.stream(), Stream.of("REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE", "SSL_CERT_FILE"))
                .filter(name -> variables.firstEnvValue(name).isPresent())
                .findFirst();
        List<Path> folders = variables.firstEnvValue(FOLDERS).stream()
                .flatMap(list -> Stream.of(list.split(":")))
                .filter(name -> !name.isEmpty())
                .map(Path::of)
                .filter(Files::isDirectory)
                .toList();
        if (variable.isEmpty() && folders.isEmpty()) {
            return Optional.empty();
        }
        String reading = variable.orElse(FOLDERS);
        try {
            List<Certificate> authorities = new ArrayList<>(
                    variable.isEmpty()
                            ? List.of(((X509TrustManager) managers(null)[0]).getAcceptedIssuers())
                            : requireAny(read(
                                    Path.of(variables.firstEnvValue(reading).orElseThrow()))));
            reading = FOLDERS;
            for (Path folder : folders) {
                authorities.addAll(read(folder));
            }
            return Optional.of(trusting(authorities));
        } catch (IOException | GeneralSecurityException e) {
            throw new HubException(
                    HubException.Kind.FAILED,
                    reading + " names " + variables.firstEnvValue(reading).orElseThrow()
                            + ", which is not a readable file of PEM certificates",
                    "correct the variable or unset it");
        }
    }

    /** Creates sockets that trust only the authorities of a bundle. */
    public static SSLSocketFactory socketFactory(Path bundle) throws IOException, GeneralSecurityException {
        return socketFactory(trusting(requireAny(read(bundle))));
    }

    private static SSLSocketFactory socketFactory(TrustManager[] trust) throws GeneralSecurityException {
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust, null);
        return context.getSocketFactory();
    }

    private static TrustManager[] trusting(List<Certificate> authorities) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate certificate : authorities) {
            store.setCertificateEntry("authority-" + store.size(), certificate);
        }
        return managers(store);
    }

    /** @param store null for Java's default trust store */
    private static TrustManager[] managers(KeyStore store) throws GeneralSecurityException {
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        return trust.getTrustManagers();
    }

    private static List<Certificate> requireAny(List<Certificate> certificates) throws CertificateException {
        if (certificates.isEmpty()) {
            throw new CertificateException("the file contains no certificate");
        }
        return certificates;
    }

    /** @param bundle a PEM file, or a folder of certificates in OpenSSL's {@code c_rehash} layout */
    private static List<Certificate> read(Path bundle) throws IOException, GeneralSecurityException {
        List<Path> files = Files.isDirectory(bundle)
                ? Disk.list(
                        bundle,
                        file -> file.getFileName().toString().matches("[0-9a-f]{8}\\.[0-9]+")
                                && Files.isRegularFile(file))
                : List.of(bundle);
        List<Certificate> certificates = new ArrayList<>();
        for (Path file : files) {
            try (InputStream in = Files.newInputStream(file)) {
                certificates.addAll(CertificateFactory.getInstance("X.509").generateCertificates(in));
            }
        }
        return certificates;
    }
}

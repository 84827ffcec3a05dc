package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocketFactory;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.remote.http.TrustedCertificates;
import picocli.CommandLine.Option;

/** The options that select a cluster and the credentials for it. */
public final class ClusterOptions {
    private static final String CLUSTER_VARIABLE = "STEEL_CLUSTER";
    private static final String CA_VARIABLE = "STEEL_CA";
    private static final String DEFAULT_URL = "http://127.0.0.1:7600";

    @Option(
            names = "--cluster",
            paramLabel = "URL",
            description = "URL of the cluster, or comma-separated URLs of control nodes, of which the first that"
                    + " responds is used (default: $STEEL_CLUSTER, otherwise " + DEFAULT_URL + ").")
    private String cluster;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "File with the API token (default: $STEEL_TOKEN, otherwise ~/.config/steel/token).")
    private Path tokenFile;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "CA certificate of an HTTPS cluster: ca.pem in the control node's folder (default: $STEEL_CA,"
                    + " otherwise Java's trust store).")
    private Path caFile;

    /** Creates a client without connecting. */
    public ApiClient client() throws IOException {
        return new ApiClient(
                addresses(cluster, System.getenv(CLUSTER_VARIABLE)),
                UserToken.find(tokenFile),
                trust(),
                System.getenv());
    }

    /** Trusts only the authority of the option or the variable. Returns null if neither is set. */
    private SSLSocketFactory trust() {
        String variable = System.getenv().getOrDefault(CA_VARIABLE, "").strip();
        if (caFile == null && variable.isEmpty()) {
            return null;
        }
        Path file = caFile != null ? caFile : Path.of(variable);
        try {
            return TrustedCertificates.socketFactory(file);
        } catch (IOException | GeneralSecurityException e) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    (caFile != null ? "--ca" : CA_VARIABLE) + " " + file + " cannot be read as a CA certificate ("
                            + e.getMessage() + "): use the file ca.pem from the control node's folder",
                    e);
        }
    }

    /** Parses the comma-separated control node addresses. */
    static List<URI> addresses(String option, String envValue) {
        boolean envIsSet = envValue != null && !envValue.isBlank();
        String value = option != null ? option : envIsSet ? envValue : DEFAULT_URL;
        return Stream.of(value.split(","))
                .map(entry -> option != null ? address(entry.strip(), null) : address(null, entry))
                .toList();
    }

    /**
     * Parses one cluster address.
     *
     * @param option the value of {@code --cluster}, or null
     * @param envValue the value of the environment variable; null or blank if unset
     */
    static URI address(String option, String envValue) {
        boolean envIsSet = envValue != null && !envValue.isBlank();
        String value = option != null ? option : envIsSet ? envValue.strip() : DEFAULT_URL;
        String origin = option != null ? "--cluster" : CLUSTER_VARIABLE;
        try {
            URI uri = URI.create(value.endsWith("/") ? value.substring(0, value.length() - 1) : value);
            boolean http = "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
            if (http && uri.getHost() != null && uri.getQuery() == null) {
                return uri;
            }
        } catch (IllegalArgumentException e) {
            throw invalidUrl(origin, value, e);
        }
        throw invalidUrl(origin, value, null);
    }

    private static CommandFailure invalidUrl(String origin, String value, Throwable cause) {
        return new CommandFailure(
                CommandFailure.USAGE,
                origin + " '" + value + "' is not a valid URL: give one such as " + DEFAULT_URL,
                cause);
    }
}

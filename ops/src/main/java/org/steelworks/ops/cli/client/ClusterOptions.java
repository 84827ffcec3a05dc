package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Option;

/** The options that select a cluster and the credentials for it. */
public final class ClusterOptions {
    private static final String VARIABLE = "STEEL_CLUSTER";
    private static final String LOCAL = "http://127.0.0.1:7600";

    @Option(
            names = "--cluster",
            paramLabel = "URL",
            description = "URL of the cluster (default: $STEEL_CLUSTER, otherwise " + LOCAL
                    + "). With a comma-separated list of control nodes, the first that responds is used.")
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
    private Path authority;

    /** Creates a client without connecting. */
    public ApiClient client() throws IOException {
        return new ApiClient(
                addresses(cluster, System.getenv(VARIABLE)),
                UserToken.find(tokenFile),
                TrustedAuthority.find(authority));
    }

    /** Parses the comma-separated control node addresses. */
    static List<URI> addresses(String option, String variable) {
        boolean named = variable != null && !variable.isBlank();
        String given = option != null ? option : named ? variable : LOCAL;
        return Stream.of(given.split(","))
                .map(one -> option != null ? address(one.strip(), null) : address(null, one))
                .toList();
    }

    /**
     * Parses one cluster address.
     *
     * @param option the value of {@code --cluster}, or null
     * @param variable the value of the environment variable; null or blank if unset
     */
    static URI address(String option, String variable) {
        boolean named = variable != null && !variable.isBlank();
        String given = option != null ? option : named ? variable.strip() : LOCAL;
        String origin = option != null ? "--cluster" : VARIABLE;
        try {
            URI uri = URI.create(given.endsWith("/") ? given.substring(0, given.length() - 1) : given);
            boolean http = "http".equals(uri.getScheme()) || "https".equals(uri.getScheme());
            if (http && uri.getHost() != null && uri.getQuery() == null) {
                return uri;
            }
        } catch (IllegalArgumentException e) {
            throw wrong(origin, given, e);
        }
        throw wrong(origin, given, null);
    }

    private static CommandFailure wrong(String origin, String given, Throwable cause) {
        return new CommandFailure(
                CommandFailure.USAGE, origin + " '" + given + "' is not a valid URL: give one such as " + LOCAL, cause);
    }
}

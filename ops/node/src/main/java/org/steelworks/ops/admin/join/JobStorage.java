package org.steelworks.ops.admin.join;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The storage that several control nodes share: the job database and the folder of runs.
 *
 * @param url the JDBC URL
 * @param user the database user, or empty if the URL names one
 * @param password the database password, possibly empty
 * @param dir the absolute path of the folder, which is the same on all control nodes
 * @param copies true if each control node has a local folder with copies of the others' runs, false if the folder is
 *     shared
 */
public record JobStorage(
        String url,
        String user,
        String password,
        String dir,
        @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean copies) {
    private static final String JDBC = "jdbc:postgresql:";
    private static final String HOST = "(?:[\\w.-]+|\\[[^\\]]+\\])(?::[0-9]+)?";
    private static final Pattern AUTHORITY =
            Pattern.compile("(?<user>[^:@]*)(?::(?<password>[^@]*))?@(?<hosts>" + HOST + "(?:," + HOST + ")*)");

    /**
     * Parses a {@code psql} connection URI or a JDBC URL.
     *
     * @param password the password to use if the address has none, possibly empty
     * @throws IllegalArgumentException if the address or folder is invalid. The message gives the expected form.
     */
    public static JobStorage of(String database, String password, Path dir, boolean copies) {
        if (!dir.isAbsolute()) {
            throw new IllegalArgumentException(
                    "the folder of the jobs is " + dir + ": give an absolute path, the same on all control nodes");
        }
        String folder = dir.normalize().toString();
        if (database.startsWith(JDBC)) {
            return new JobStorage(database, "", password, folder, copies);
        }
        URI uri;
        try {
            uri = new URI(database);
        } catch (URISyntaxException e) {
            throw invalidAddress("is malformed: " + e.getReason());
        }
        if (!"postgresql".equals(uri.getScheme()) && !"postgres".equals(uri.getScheme())) {
            throw invalidAddress("is not a PostgreSQL address");
        }
        // URI does not split an authority that has several hosts
        Matcher authority = AUTHORITY.matcher(Objects.toString(uri.getRawAuthority(), ""));
        if (!authority.matches() || uri.getPath().length() < 2) {
            throw invalidAddress("lacks a host, a user or a database");
        }
        String hosts = authority.group("hosts");
        String encodedPassword = authority.group("password");
        return new JobStorage(
                JDBC + "//" + hosts + uri.getRawPath() + jdbcQuery(uri.getRawQuery(), hosts.contains(",")),
                percentDecode(authority.group("user")),
                encodedPassword == null ? password : percentDecode(encodedPassword),
                folder,
                copies);
    }

    /**
     * Translates the query parameters for the JDBC driver, which ignores {@code target_session_attrs}. Jobs need a
     * writable server.
     */
    private static String jdbcQuery(String raw, boolean severalHosts) {
        List<String> parameters = new ArrayList<>();
        boolean requirePrimary = severalHosts;
        for (String parameter : raw == null ? List.<String>of() : List.of(raw.split("&"))) {
            if (!parameter.startsWith("target_session_attrs=")) {
                parameters.add(parameter);
            } else if (parameter.matches(".*=(any|read-write|primary)")) {
                requirePrimary = true;
            } else {
                throw invalidAddress(
                        "has a target_session_attrs other than read-write, primary or any, and jobs must be written");
            }
        }
        if (requirePrimary && parameters.stream().noneMatch(parameter -> parameter.startsWith("targetServerType="))) {
            parameters.add("targetServerType=primary");
        }
        return parameters.isEmpty() ? "" : "?" + String.join("&", parameters);
    }

    /** Decodes percent escapes, and keeps plus signs. */
    private static String percentDecode(String raw) {
        return URLDecoder.decode(raw.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** The message omits the address, because it may contain a password. */
    private static IllegalArgumentException invalidAddress(String reason) {
        return new IllegalArgumentException("the address of the database " + reason
                + "; the format is postgresql://USER:PASSWORD@HOST:5432/DATABASE");
    }

    /** Omits secrets. */
    @Override
    public String toString() {
        return "jobs in " + dir;
    }
}

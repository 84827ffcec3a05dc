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
 * What several control nodes have in common: the database of the jobs, and the folder of their runs.
 *
 * @param url JDBC URL
 * @param user empty where the URL names one
 * @param password maybe empty
 * @param dir absolute folder, under the same path on each of them
 * @param copies whether that is each one's own, with copies of the others' runs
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
     * Reads a database's address as {@code psql} takes it, or a JDBC URL.
     *
     * @param password where the address has none; maybe empty
     * @throws IllegalArgumentException that says what is wrong and how it must look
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
            throw refused("is malformed: " + e.getReason());
        }
        if (!"postgresql".equals(uri.getScheme()) && !"postgres".equals(uri.getScheme())) {
            throw refused("is not a PostgreSQL address");
        }
        // URI does not split an authority that has several hosts
        Matcher authority = AUTHORITY.matcher(Objects.toString(uri.getRawAuthority(), ""));
        if (!authority.matches() || uri.getPath().length() < 2) {
            throw refused("lacks a host, a user or a database");
        }
        String hosts = authority.group("hosts");
        String given = authority.group("password");
        return new JobStorage(
                JDBC + "//" + hosts + uri.getRawPath() + query(uri.getRawQuery(), hosts.contains(",")),
                decoded(authority.group("user")),
                given == null ? password : decoded(given),
                folder,
                copies);
    }

    /** The parameters for the JDBC driver, which ignores {@code target_session_attrs}. Jobs need a server that takes writes. */
    private static String query(String raw, boolean severalHosts) {
        List<String> parameters = new ArrayList<>();
        boolean primary = severalHosts;
        for (String parameter : raw == null ? List.<String>of() : List.of(raw.split("&"))) {
            if (!parameter.startsWith("target_session_attrs=")) {
                parameters.add(parameter);
            } else if (parameter.matches(".*=(any|read-write|primary)")) {
                primary = true;
            } else {
                throw refused(
                        "has a target_session_attrs other than read-write, primary or any, and jobs must be written");
            }
        }
        if (primary && parameters.stream().noneMatch(parameter -> parameter.startsWith("targetServerType="))) {
            parameters.add("targetServerType=primary");
        }
        return parameters.isEmpty() ? "" : "?" + String.join("&", parameters);
    }

    /** Decodes percent escapes; a plus sign stays one. */
    private static String decoded(String raw) {
        return URLDecoder.decode(raw.replace("+", "%2B"), StandardCharsets.UTF_8);
    }

    /** Without the address itself, which may have a password. */
    private static IllegalArgumentException refused(String why) {
        return new IllegalArgumentException(
                "the address of the database " + why + "; the format is postgresql://USER:PASSWORD@HOST:5432/DATABASE");
    }

    /** Without its secrets. */
    @Override
    public String toString() {
        return "jobs in " + dir;
    }
}

package org.steelworks.ops.serve;

import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.http.javadsl.model.HttpHeader;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.steelworks.core.digest.Sha256;

/** Checks the API key, if one is configured, and rejects cross-origin browser requests. */
final class RequestAuth {
    private static final String BEARER = "bearer ";
    private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]", "::1");

    private final Optional<byte[]> key;
    private final boolean loopback;
    private final Set<String> hosts = new HashSet<>(LOOPBACK);

    /**
     * @param key the API key that clients must send, if any
     * @param loopback whether the server listens only on a loopback address
     * @param allowedHosts additional host names that a loopback server accepts
     */
    RequestAuth(Optional<String> key, boolean loopback, List<String> allowedHosts) {
        allowedHosts.forEach(name -> hosts.add(name.toLowerCase(Locale.ROOT)));
        this.key = key.map(RequestAuth::digest);
        this.loopback = loopback;
    }

    /** Checks the Origin header against cross-site requests, and the Host header against DNS rebinding. */
    void checkOrigin(HttpRequest request) {
        String host = header(request, "Host").orElse("");
        String name = host.replaceFirst(":[0-9]+$", "");
        if (loopback && !host.isEmpty() && !hosts.contains(name.toLowerCase(Locale.ROOT))) {
            throw ApiError.forbidden("this server accepts only local requests: use http://localhost, not " + name
                    + ", or start the server with --allow-host " + name);
        }
        Optional<String> origin = header(request, "Origin");
        if (origin.isPresent() && !host.equals(authority(origin.get()))) {
            throw ApiError.forbidden("pages of " + origin.get() + " may not send requests to this server");
        }
    }

    private static String authority(String origin) {
        try {
            return String.valueOf(URI.create(origin).getRawAuthority());
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    void checkKey(HttpRequest request) {
        if (key.isEmpty()) {
            return;
        }
        String authorization = header(request, "Authorization").orElse("");
        if (authorization.length() <= BEARER.length()
                || !authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            throw ApiError.wrongKey("this server needs its key: send Authorization: Bearer KEY");
        }
        if (!MessageDigest.isEqual(
                digest(authorization.substring(BEARER.length()).strip()), key.get())) {
            throw ApiError.wrongKey("the API key is wrong");
        }
    }

    /** Identifies the key that a request has sent, also if the server checks none. */
    static String caller(HttpRequest request) {
        String key = header(request, "Authorization")
                .orElse("")
                .replaceFirst("(?i)^" + BEARER, "")
                .strip();
        return HexFormat.of().formatHex(digest(key));
    }

    private static Optional<String> header(HttpRequest request, String name) {
        return request.getHeader(name).map(HttpHeader::value);
    }

    /** Keys are compared as fixed-length digests, so that the comparison takes constant time. */
    private static byte[] digest(String text) {
        return Sha256.digest().digest(text.getBytes(StandardCharsets.UTF_8));
    }
}

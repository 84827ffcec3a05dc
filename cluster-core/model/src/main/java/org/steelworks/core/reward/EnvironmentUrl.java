package org.steelworks.core.reward;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;

/** Checks and compares the addresses of environments. Resolves no name. */
public final class EnvironmentUrl {
    private static final int MAX_PORT = 65_535;
    private static final int MAX_LENGTH = 2048;

    private EnvironmentUrl() {}

    /**
     * Returns the URL with a lower-case scheme and host, and without a trailing slash.
     *
     * @throws IllegalArgumentException with a message that completes "the value …" and does not repeat the value
     */
    public static String parse(String text) {
        if (text.length() > MAX_LENGTH) {
            throw new IllegalArgumentException("is longer than " + MAX_LENGTH + " characters");
        }
        if (text.contains("@")) {
            throw new IllegalArgumentException("contains credentials, which would be stored with the run");
        }
        try {
            URI url = new URI(text.strip());
            if (!String.valueOf(url.getScheme()).matches("(?i)https?|wss?") || url.getHost() == null) {
                throw new URISyntaxException(text, "no server's address");
            }
            if (url.getPort() == 0 || url.getPort() > MAX_PORT) {
                throw new IllegalArgumentException("has a port outside 1 to " + MAX_PORT);
            }
            if (url.getRawQuery() != null || url.getRawFragment() != null) {
                throw new IllegalArgumentException("has a part after ? or #, which a server's address does not have");
            }
            return (url.getScheme() + "://" + url.getRawAuthority()).toLowerCase(Locale.ROOT)
                    + url.getRawPath().replaceFirst("(?<!/)/++$", "");
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("is not a URL such as http://127.0.0.1:8100");
        }
    }

    /**
     * Whether two URLs have the same host, port, path and use of TLS. So {@code ws} equals {@code http}, and a default
     * port may be left out.
     *
     * @throws IllegalArgumentException as {@link #parse} does
     */
    public static boolean isSame(String first, String second) {
        return normalized(first).equals(normalized(second));
    }

    private static String normalized(String text) {
        URI url = URI.create(parse(text));
        boolean hasTls = url.getScheme().equals("https") || url.getScheme().equals("wss");
        int defaultPort = hasTls ? 443 : 80;
        return (hasTls ? "https://" : "http://") + url.getHost() + ":"
                + (url.getPort() < 0 ? defaultPort : url.getPort()) + url.getRawPath();
    }
}

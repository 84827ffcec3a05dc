package org.steelworks.ops.remote.webhook;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;
import org.steelworks.core.spec.Keyed;
import org.steelworks.ops.remote.http.HttpConnections;

/** A webhook's URL and message format. The URL is a secret, so errors and {@link #toString} omit it. */
public final class Webhook {
    private static final int MAX_PORT = 65_535;

    private final URI url;
    private final WebhookFormat format;

    private Webhook(URI url, WebhookFormat format) {
        this.url = url;
        this.format = format;
    }

    /**
     * Parses {@code [json:|slack:|feishu:]URL}.
     *
     * @param location the option or line that has the text, for errors
     * @throws IllegalArgumentException if it is not an HTTP URL
     */
    public static Webhook parse(String text, String location) {
        String[] parts = text.strip().split(":", 2);
        Optional<WebhookFormat> format = Keyed.find(WebhookFormat.class, parts[0]);
        URI url = httpUrl(format.isPresent() ? parts[parts.length - 1] : text)
                .orElseThrow(() -> new IllegalArgumentException(location
                        + " is not a webhook URL: write https://HOST/PATH or http://HOST/PATH, optionally with the"
                        + " prefix json:, slack: or feishu:"));
        return new Webhook(url, format.orElseGet(() -> WebhookFormat.of(url)));
    }

    private static Optional<URI> httpUrl(String text) {
        try {
            return Optional.of(new URI(new URI(text.strip()).toASCIIString()))
                    .filter(url -> String.valueOf(url.getScheme()).matches("(?i)https?"))
                    .filter(url -> url.getHost() != null && url.getPort() <= MAX_PORT);
        } catch (URISyntaxException quotesTheUrl) {
            return Optional.empty();
        }
    }

    URI url() {
        return url;
    }

    WebhookFormat format() {
        return format;
    }

    /** Returns the header for the URL's user and password, or null if it has none. */
    String authorization() {
        return url.getUserInfo() == null
                ? null
                : "Basic "
                        + Base64.getEncoder().encodeToString(url.getUserInfo().getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the host and port. */
    @Override
    public String toString() {
        return HttpConnections.host(url);
    }
}

package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.core.io.NodeTokens;

/**
 * The environment variables of {@code huggingface_hub}, with the same meanings. A variable is validated only when it is
 * used.
 *
 * @param firstPause the initial retry delay, which doubles with each retry
 */
public record HubSettings(Map<String, String> environment, Duration firstPause) {
    private static final String NO_TOKEN = "HF_HUB_DISABLE_IMPLICIT_TOKEN";
    private static final Duration DEFAULT_READ_TIMEOUT = Duration.ofSeconds(30);

    public HubSettings {
        environment = Map.copyOf(environment);
    }

    /** The settings of this process. */
    public static HubSettings ofProcess() {
        return new HubSettings(System.getenv(), Duration.ofSeconds(1));
    }

    /** The value of the first of these variables that is not blank. */
    Optional<String> firstNonBlank(String... names) {
        return new HubCache(environment).firstEnvValue(names);
    }

    /** The same settings without an access token. */
    public HubSettings anonymous() {
        Map<String, String> copy = new HashMap<>(environment);
        NodeTokens.removeHubToken(copy);
        return new HubSettings(copy, firstPause);
    }

    /** The files in which {@code hf auth login} stores tokens. */
    public List<Path> tokenFiles() {
        return List.of(tokenFile(), tokenFile().resolveSibling("stored_tokens"));
    }

    private Path tokenFile() {
        HubCache cache = new HubCache(environment);
        return cache.path("HF_TOKEN_PATH").orElseGet(() -> cache.home().resolve("token"));
    }

    /** The folder of downloaded models. */
    public Path cache() {
        return new HubCache(environment).folder();
    }

    boolean offline() {
        return isOn("HF_HUB_OFFLINE", "TRANSFORMERS_OFFLINE");
    }

    private boolean isOn(String... names) {
        String value = firstNonBlank(names).orElse("");
        return Set.of("1", "ON", "YES", "TRUE").contains(value.toUpperCase(Locale.ROOT));
    }

    /** The hub's address, without a trailing slash. */
    URI endpoint() throws HubException {
        String text =
                firstNonBlank("HF_ENDPOINT").orElse("https://huggingface.co").replaceFirst("/+$", "");
        try {
            URI endpoint = new URI(text);
            if (endpoint.getHost() == null || !HubHttp.isHttp(endpoint)) {
                throw new URISyntaxException(text, "no HTTP address");
            }
            return endpoint;
        } catch (URISyntaxException e) {
            throw new HubException(
                    Kind.FAILED,
                    "HF_ENDPOINT is not an http or https address",
                    "set it to one such as https://huggingface.co, or unset it");
        }
    }

    /** The access token: that of the environment, or else the one that {@code hf auth login} stored. */
    Optional<String> token() throws HubException {
        if (isOn(NO_TOKEN)) {
            return Optional.empty();
        }
        Optional<String> token = firstNonBlank("HF_TOKEN", "HUGGING_FACE_HUB_TOKEN");
        Path file = tokenFile();
        if (token.isEmpty() && Files.isRegularFile(file)) {
            try {
                token = Optional.of(Files.readString(file).strip()).filter(text -> !text.isEmpty());
            } catch (IOException e) {
                throw new HubException(
                        Kind.FAILED, "the token file " + file + " cannot be read", "fix it, or set HF_TOKEN");
            }
        }
        if (token.isPresent() && !token.get().matches("\\p{Graph}+")) {
            throw new HubException(
                    Kind.FAILED,
                    "the hub token contains spaces or characters outside ASCII",
                    "copy it again into HF_TOKEN or " + file);
        }
        return token;
    }

    /** Returns a hint on how to configure a token. */
    String tokenAdvice() {
        return isOn(NO_TOKEN) ? "unset " + NO_TOKEN + " and set HF_TOKEN" : "set HF_TOKEN";
    }

    /** How long a connection may be idle before it counts as broken. Total time has no limit. */
    Duration readTimeout() {
        return firstNonBlank("HF_HUB_DOWNLOAD_TIMEOUT")
                .filter(text -> text.matches("[0-9]{1,12}(\\.[0-9]+)?"))
                .map(text -> (long) Math.min(Integer.MAX_VALUE, Double.parseDouble(text) * 1000))
                .filter(millis -> millis > 0)
                .map(Duration::ofMillis)
                .orElse(DEFAULT_READ_TIMEOUT);
    }
}

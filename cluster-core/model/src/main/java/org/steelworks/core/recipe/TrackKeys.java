package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.RecipeKey.DefaultValue.builtIn;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Locale;
import org.steelworks.core.recipe.type.ScalarTypes;

/** The keys that connect a run to an experiment tracker. No spec has them, so they enter no digest. */
public final class TrackKeys {
    static final String SECTION = "track.";
    public static final String MLFLOW = "track.mlflow";
    public static final String EXPERIMENT = "track.experiment";

    private static final int MAX_PORT = 65_535;

    private TrackKeys() {}

    static void declare() {
        RecipeKeys.key(
                MLFLOW,
                new ScalarTypes.UrlOrNull(TrackKeys::serverUrl, "http(s)://HOST:PORT or null"),
                builtIn(null),
                RecipeKeys.TRAINING,
                "The MLflow tracking server that receives the recipe, the metrics and the final state.");
        RecipeKeys.key(
                EXPERIMENT,
                new ScalarTypes.TextOrNull(),
                builtIn(null),
                RecipeKeys.TRAINING,
                "The MLflow experiment, which is created if it is missing; null: steelworks.");
    }

    /**
     * Returns a server's URL with a lower-case scheme and host, and without a trailing slash.
     *
     * @throws IllegalArgumentException with a message that completes "the value …" and does not repeat the value
     */
    public static String serverUrl(String text) {
        if (text.contains("@")) {
            throw new IllegalArgumentException(
                    "contains credentials, which belong in MLFLOW_TRACKING_USERNAME and MLFLOW_TRACKING_PASSWORD");
        }
        try {
            URI url = new URI(text.strip());
            if (!String.valueOf(url.getScheme()).matches("(?i)https?")
                    || url.getHost() == null
                    || url.getPort() > MAX_PORT) {
                throw new URISyntaxException(text, "no HTTP address");
            }
            if (url.getRawQuery() != null || url.getRawFragment() != null) {
                throw new IllegalArgumentException("has a part after ? or #, which a server's address does not have");
            }
            return (url.getScheme() + "://" + url.getRawAuthority()).toLowerCase(Locale.ROOT)
                    + url.getRawPath().replaceFirst("(?<!/)/++$", "");
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("is not an http or https URL");
        }
    }
}

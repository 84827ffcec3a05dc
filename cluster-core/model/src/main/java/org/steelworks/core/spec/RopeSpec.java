package org.steelworks.core.spec;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The rotary position embedding. Scaling divides frequencies by {@code factor}, so that a model reads longer sequences than
 * it was first trained on. Values that a kind of scaling does not use are neutral; the factory methods set them.
 *
 * @param theta base of the frequencies
 * @param scaling {@code rope_type}
 * @param factor divides the scaled frequencies
 * @param originalPositions {@code original_max_position_embeddings}
 * @param slowTurns a frequency with fewer turns over the original positions is scaled in full: {@code low_freq_factor}, or
 *     {@code beta_slow}
 * @param fastTurns one with more turns is not scaled: {@code high_freq_factor}, or {@code beta_fast}
 * @param attentionFactor multiplies cosines and sines
 * @param truncate whether yarn rounds the ends of its ramp to whole frequencies
 */
public record RopeSpec(
        double theta,
        Scaling scaling,
        double factor,
        int originalPositions,
        double slowTurns,
        double fastTurns,
        double attentionFactor,
        boolean truncate) {

    /** Which frequencies are scaled. */
    public enum Scaling {
        NONE("default"),
        LINEAR("linear"),
        LLAMA3("llama3"),
        YARN("yarn");

        private final String key;

        Scaling(String key) {
            this.key = key;
        }

        /** The value of {@code rope_type}. */
        public String key() {
            return key;
        }
    }

    /** Frequencies that are not scaled. */
    public static RopeSpec unscaled(double theta) {
        return new RopeSpec(theta, Scaling.NONE, 1, 0, 0, 0, 1, false);
    }

    /** All frequencies are scaled. */
    public static RopeSpec linear(double theta, double factor) {
        return new RopeSpec(theta, Scaling.LINEAR, factor, 0, 0, 0, 1, false);
    }

    /** The scaling of Llama 3.1. */
    public static RopeSpec llama3(
            double theta, double factor, int originalPositions, double slowTurns, double fastTurns) {
        return new RopeSpec(theta, Scaling.LLAMA3, factor, originalPositions, slowTurns, fastTurns, 1, false);
    }

    /** The keys of {@code rope_scaling} with every default filled in; none where nothing is scaled. */
    public Map<String, Object> scalingKeys() {
        Map<String, Object> keys = new LinkedHashMap<>();
        if (scaling != Scaling.NONE) {
            keys.put("rope_type", scaling.key);
            keys.put("factor", factor);
        }
        if (scaling == Scaling.LLAMA3) {
            keys.put("original_max_position_embeddings", originalPositions);
            keys.put("low_freq_factor", slowTurns);
            keys.put("high_freq_factor", fastTurns);
        }
        if (scaling == Scaling.YARN) {
            keys.put("original_max_position_embeddings", originalPositions);
            keys.put("beta_slow", slowTurns);
            keys.put("beta_fast", fastTurns);
            keys.put("attention_factor", attentionFactor);
            if (!truncate) {
                keys.put("truncate", false);
            }
        }
        return keys;
    }
}

package org.steelworks.core.spec;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The RoPE configuration. Scaling divides frequencies by {@code factor} to extend the context length. The factory
 * methods set neutral values for the parameters that a scaling type does not use.
 *
 * @param theta the frequency base
 * @param scaling {@code rope_type}
 * @param factor the divisor of the scaled frequencies
 * @param originalPositions {@code original_max_position_embeddings}
 * @param slowTurns {@code low_freq_factor} or {@code beta_slow}. Frequencies with fewer rotations over the original
 *     context are fully scaled
 * @param fastTurns {@code high_freq_factor} or {@code beta_fast}. Frequencies with more rotations are not scaled
 * @param attentionFactor the multiplier of the cosine and sine values
 * @param truncate whether YaRN rounds the bounds of its ramp to integer frequency indices
 * @param rotaryFraction {@code partial_rotary_factor}, the share of a head that is rotated
 * @param shortFactors LongRoPE's divisor of each frequency, within the original context
 * @param longFactors LongRoPE's divisors beyond it. They are only passed on to exports
 */
@RecordBuilder
public record RopeSpec(
        double theta,
        Scaling scaling,
        double factor,
        int originalPositions,
        double slowTurns,
        double fastTurns,
        double attentionFactor,
        boolean truncate,
        double rotaryFraction,
        List<Double> shortFactors,
        List<Double> longFactors)
        implements RopeSpecBuilder.With {

    public RopeSpec {
        shortFactors = List.copyOf(shortFactors);
        longFactors = List.copyOf(longFactors);
    }

    /** Creates a configuration that rotates whole heads, without LongRoPE. */
    public RopeSpec(
            double theta,
            Scaling scaling,
            double factor,
            int originalPositions,
            double slowTurns,
            double fastTurns,
            double attentionFactor,
            boolean truncate) {
        this(
                theta,
                scaling,
                factor,
                originalPositions,
                slowTurns,
                fastTurns,
                attentionFactor,
                truncate,
                1,
                List.of(),
                List.of());
    }

    /** Which frequencies are scaled. */
    public enum Scaling {
        NONE("default"),
        LINEAR("linear"),
        LLAMA3("llama3"),
        YARN("yarn"),
        LONGROPE("longrope"),
        /** The frequencies are those of a whole head, but only the first {@code rotaryFraction} of them are not zero. */
        PROPORTIONAL("proportional");

        private final String key;

        Scaling(String key) {
            this.key = key;
        }

        /** The value of {@code rope_type}. */
        public String key() {
            return key;
        }
    }

    /** Creates a configuration without RoPE scaling. */
    public static RopeSpec unscaled(double theta) {
        return new RopeSpec(theta, Scaling.NONE, 1, 0, 0, 0, 1, false);
    }

    /** Creates a configuration with linear scaling, which divides all frequencies by {@code factor}. */
    public static RopeSpec linear(double theta, double factor) {
        return new RopeSpec(theta, Scaling.LINEAR, factor, 0, 0, 0, 1, false);
    }

    /** The scaling of Llama 3.1. */
    public static RopeSpec llama3(
            double theta, double factor, int originalPositions, double slowTurns, double fastTurns) {
        return new RopeSpec(theta, Scaling.LLAMA3, factor, originalPositions, slowTurns, fastTurns, 1, false);
    }

    /** The number of leading elements of a head that form the rotated pairs. The halves of that range are paired. */
    public int rotarySize(int headSize) {
        return scaling == Scaling.PROPORTIONAL ? headSize : (int) (headSize * rotaryFraction);
    }

    /** Returns the {@code rope_scaling} entries with defaults filled in, or an empty map if there is no scaling. */
    public Map<String, Object> scalingConfig() {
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
        if (scaling == Scaling.LONGROPE) {
            keys.put("original_max_position_embeddings", originalPositions);
            keys.put("attention_factor", attentionFactor);
            keys.put("short_factor", shortFactors);
            keys.put("long_factor", longFactors);
        }
        return keys;
    }
}

package org.steelworks.core.spec;

/**
 * The rotary position embedding.
 *
 * @param theta base of the frequencies
 */
public record RopeSpec(double theta) {
    /** Frequencies that are not scaled. */
    public static RopeSpec unscaled(double theta) {
        return new RopeSpec(theta);
    }
}

package org.steelworks.core.spec;

/**
 * The settings of Muon, with the meaning that they have in {@code torch.optim.Muon}.
 *
 * @param nsSteps the number of Newton-Schulz iterations
 */
public record MuonSpec(double momentum, boolean nesterov, int nsSteps, RateAdjustment adjustment) {
    public static final MuonSpec DEFAULT = new MuonSpec(0.95, true, 5, RateAdjustment.MATCH_RMS_ADAMW);

    /** How the shape of a matrix scales its update. */
    public enum RateAdjustment implements Keyed {
        MATCH_RMS_ADAMW,
        ORIGINAL;

        public double factor(long rows, long columns) {
            return this == ORIGINAL
                    ? Math.sqrt(Math.max(1, (double) rows / columns))
                    : 0.2 * Math.sqrt((double) Math.max(rows, columns));
        }
    }
}

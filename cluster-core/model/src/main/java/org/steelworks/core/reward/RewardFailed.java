package org.steelworks.core.reward;

/** Thrown when a reward function fails. The run ends with this exception's message. */
public final class RewardFailed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RewardFailed(String message) {
        super(message);
    }
}

package org.steelworks.core.reward;

/** An answer has no reward, because what gives rewards failed. The run that asked ends with the message. */
public final class RewardFailed extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public RewardFailed(String message) {
        super(message);
    }
}

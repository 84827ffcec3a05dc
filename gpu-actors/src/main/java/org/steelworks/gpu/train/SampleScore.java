package org.steelworks.gpu.train;

/**
 * The loss and gradient norm of a single sample under the current weights.
 *
 * @param loss the mean over its targets, or 0 without targets
 * @param gradientNorm the norm of that mean's gradient
 * @param tokenLosses the cross-entropy at each index of the sample. It is 0 for masked tokens and for all of a GRPO
 *     prompt.
 */
@SuppressWarnings("ArrayRecordComponent")
public record SampleScore(double loss, double gradientNorm, float[] tokenLosses) {}

package org.steelworks.gpu.train;

/**
 * What one sample alone gives with the current weights.
 *
 * @param loss the mean over its targets; 0 without any
 * @param gradientNorm of that mean
 * @param tokenLosses the cross-entropy at each of the sample's numbers; 0 where a token is not learnt, and for all of a GRPO prompt
 */
@SuppressWarnings("ArrayRecordComponent")
public record SampleScore(double loss, double gradientNorm, float[] tokenLosses) {}

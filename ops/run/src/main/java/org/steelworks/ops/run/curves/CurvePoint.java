package org.steelworks.ops.run.curves;

/**
 * A metric's value at a step.
 *
 * @param x the step's position on a {@link CurveAxis}
 * @param value NaN if it was not finite
 * @param mean the mean of the finite values that this point stands for, or NaN if there is none
 */
public record CurvePoint(long step, double x, double value, double mean) {}

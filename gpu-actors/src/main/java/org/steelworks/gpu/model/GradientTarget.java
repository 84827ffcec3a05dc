package org.steelworks.gpu.model;

/**
 * The destination of a micro-batch's gradient.
 *
 * @param sums the gradient buffers
 * @param accumulate true to accumulate, false to overwrite every vector completely
 * @param factor scales the gradient. With 1 / accumulate, a leaf is the mean of its micro-batches.
 */
public record GradientTarget(DeviceVectors sums, boolean accumulate, double factor) {}

package org.steelworks.gpu.model;

/**
 * The destination of a micro-batch's gradient.
 *
 * @param sums the gradient buffers
 * @param accumulate true to accumulate, false to overwrite every vector completely
 * @param factor the gradient scale. With 1 / (number of accumulation steps), a leaf's gradient is the mean over its
 *     micro-batches.
 */
public record GradientTarget(DeviceVectors sums, boolean accumulate, double factor) {}

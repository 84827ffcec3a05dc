package org.steelworks.gpu.model;

/**
 * The destination of a micro-batch's gradient.
 *
 * @param gradBuffers the gradient buffers
 * @param accumulate true to accumulate, false to overwrite every vector completely
 * @param scale the gradient scale. With 1 / (number of accumulation steps), a leaf's gradient is the mean over its
 *     micro-batches.
 */
public record GradientTarget(DeviceVectors gradBuffers, boolean accumulate, double scale) {}

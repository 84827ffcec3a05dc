package org.steelworks.core.schedule;

/**
 * What a cluster can grant.
 *
 * @param gpus how many of the workers have a GPU
 */
public record Capacity(int workers, int gpus, int maxRunning) {}

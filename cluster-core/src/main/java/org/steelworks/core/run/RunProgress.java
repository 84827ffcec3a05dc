package org.steelworks.core.run;

import org.steelworks.core.job.LeadingMetric;

/**
 * The metrics of a run's newest durable step.
 *
 * @param loss the mean over the step's leaves
 * @param gradNorm the gradient norm before clipping
 * @param tokensPerSecond the total throughput of all workers
 * @param workers the number of members in the generation
 * @param generation the generation's number
 * @param leading null if the run leads with its loss
 */
public record RunProgress(
        long step,
        double loss,
        double learningRate,
        double gradNorm,
        double tokensPerSecond,
        int workers,
        long generation,
        LeadingMetric leading) {}

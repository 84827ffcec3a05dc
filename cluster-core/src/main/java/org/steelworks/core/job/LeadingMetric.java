package org.steelworks.core.job;

/**
 * The figure that says more about a run's last step than its loss, such as the reward of GRPO.
 *
 * @param name its field in {@code metrics.jsonl}
 */
public record LeadingMetric(String name, double value) {}

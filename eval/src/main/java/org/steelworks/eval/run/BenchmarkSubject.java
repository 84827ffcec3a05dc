package org.steelworks.eval.run;

import org.steelworks.eval.task.ChoiceBenchmark;
import org.steelworks.eval.task.Style;

/**
 * Identifies a task as one subject of a benchmark.
 *
 * @param style the prompt style
 * @param group the name of the benchmark's overall group in the results
 * @param split the evaluated split
 * @param subject the subject's name in the benchmark's files
 */
record BenchmarkSubject(ChoiceBenchmark benchmark, Style style, String group, String split, String subject) {}

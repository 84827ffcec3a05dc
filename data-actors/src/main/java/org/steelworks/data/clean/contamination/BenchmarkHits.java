package org.steelworks.data.clean.contamination;

/**
 * What the search for one benchmark's questions found.
 *
 * @param questions the number of questions that were read
 * @param ignored how many of them are too short or too common to look for
 * @param documents the number of documents that were dropped for containing one
 */
public record BenchmarkHits(String name, long questions, long ignored, long documents) {}

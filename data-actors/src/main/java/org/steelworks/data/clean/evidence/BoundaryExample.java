package org.steelworks.data.clean.evidence;

/**
 * A document whose statistic is near a filter's bound.
 *
 * @param index the document index, as in {@link DropExample}
 * @param value the statistic's value
 * @param kept whether the filter kept the document
 * @param text the start of the document
 */
public record BoundaryExample(String source, long index, double value, boolean kept, String text) {
    BoundaryExample withIndexOffset(long offset) {
        return new BoundaryExample(source, index + offset, value, kept, text);
    }
}

package org.steelworks.text.grammar;

import java.util.BitSet;

/** A dynamic state that reads bytes itself, so that only the successors that are reached get computed. */
interface ReadingState extends DynamicState {
    boolean acceptsMoreBytes();

    /** The state after a byte, or null. */
    ReadingState read(int value);

    /** Marks the byte values at which the result of {@link #read} may differ from that of the value before. */
    void markEdges(BitSet edges);

    /** This state for {@link Position#withoutKeyTracking}. */
    ReadingState withoutKeyText();

    /** An estimate of the memory that this state holds. */
    long bytes();
}

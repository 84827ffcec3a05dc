package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;

/**
 * The additions and the final division of the leaf tree, in one element type. Ranges are direct, little-endian and equally long, from
 * position to limit. The destination may be one of the operands. Any thread.
 */
interface SumArithmetic {
    /** destination = x + addend, element by element. */
    void add(ByteBuffer destination, ByteBuffer x, ByteBuffer addend);

    /**
     * destination = (x + addend) / leaves, element by element: the bits of {@link #add} and a division.
     *
     * @param addend may be empty: nothing is added then
     * @return {@code squares} plus the squares of the destination; not finite exactly where an element is not
     */
    double into(ByteBuffer destination, ByteBuffer x, ByteBuffer addend, double squares);
}

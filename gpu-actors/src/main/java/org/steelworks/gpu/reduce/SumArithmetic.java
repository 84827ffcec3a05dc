package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;

/**
 * The addition and final division of the gradient reduction, for one dtype. Buffers are direct, little-endian and
 * equally long from position to limit. The destination may alias an operand. Thread-safe.
 */
interface SumArithmetic {
    /** destination = x + addend, element by element. */
    void add(ByteBuffer destination, ByteBuffer x, ByteBuffer addend);

    /**
     * Computes destination = (x + addend) / leaves elementwise, with the same bits as {@link #add} followed by a
     * division.
     *
     * @param addend the second operand, or an empty buffer for none
     * @return {@code priorSumOfSquares} plus the destination's sum of squares, which is non-finite if and only if an element is
     */
    double meanInto(ByteBuffer destination, ByteBuffer x, ByteBuffer addend, double priorSumOfSquares);
}

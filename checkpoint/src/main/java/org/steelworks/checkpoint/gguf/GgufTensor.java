package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.steelworks.core.tensor.Shape;

/**
 * A tensor of a GGUF file.
 *
 * @param shape as in a Hugging Face file; the directory lists the extents in reverse
 * @param piece how many elements are read at a time; whole rows
 */
record GgufTensor(String name, Shape shape, GgufType type, int piece, Values values) {

    /** The elements in the order of the file. */
    @FunctionalInterface
    interface Values {

        /** Fills {@code out} up to its limit with little-endian fp32. {@code first} is a multiple of the piece. */
        void read(long first, ByteBuffer out) throws IOException;
    }

    long bytes() {
        return type.bytes(shape.elements());
    }
}

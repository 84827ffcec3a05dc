package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.steelworks.core.tensor.Shape;

/**
 * A tensor of a GGUF file.
 *
 * @param shape the shape in Hugging Face order; the GGUF directory lists dimensions in reverse
 * @param chunkElements the number of elements read at a time, a multiple of the row length
 */
record GgufTensor(String name, Shape shape, GgufType type, int chunkElements, Values values) {

    /** Reads the tensor's elements in GGUF storage order. */
    @FunctionalInterface
    interface Values {

        /**
         * Fills {@code out} up to its limit with little-endian fp32. {@code first} is a multiple of the tensor's chunk
         * size.
         */
        void read(long first, ByteBuffer out) throws IOException;
    }

    long bytes() {
        return type.bytes(shape.elements());
    }
}

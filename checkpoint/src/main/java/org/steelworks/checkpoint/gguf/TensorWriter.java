package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.LongStream;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.io.OrderedTasks;

/**
 * Writes the data of a file's tensors. The calling thread reads and writes chunks in order, and other threads encode
 * them. Neither the bytes nor the reported failure depend on the number of threads.
 */
final class TensorWriter {

    /** Each thread has two chunks in flight, each with its encoding. Together they may fill a quarter of the heap. */
    private static final int HEAP_CHUNKS_PER_THREAD = 16;

    /** An encoded chunk. {@link #bytes} throws if its type cannot represent a weight. */
    @FunctionalInterface
    interface Encoded {
        ByteBuffer bytes();
    }

    /** The elements of a tensor that are read and encoded together. The last chunk has the tensor's padding. */
    record Chunk(GgufTensor tensor, long first) {
        static List<Chunk> of(GgufTensor tensor) {
            return LongStream.iterate(
                            0, first -> first < tensor.shape().elements(), first -> first + tensor.chunkElements())
                    .mapToObj(first -> new Chunk(tensor, first))
                    .toList();
        }

        private long elements() {
            return Math.min(tensor.chunkElements(), tensor.shape().elements() - first);
        }

        /** The size in the file. */
        long bytes() {
            boolean isLast = first + elements() == tensor.shape().elements();
            return tensor.type().bytes(elements()) + (isLast ? GgufHeader.padding(tensor.bytes()) : 0);
        }

        /** Reads the weights, and returns the task that encodes them on any thread. */
        Callable<Encoded> read(GgufType fileType) throws IOException {
            ByteBuffer values = buffer(elements() * Float.BYTES);
            tensor.values().read(first, values);
            return () -> encode(tensor, fileType, values.rewind(), buffer(bytes()));
        }
    }

    private TensorWriter() {}

    /** @throws FormatException if the file's type cannot represent a weight */
    static void write(List<GgufTensor> tensors, GgufType fileType, int cores, Store.Output out) throws IOException {
        try (OrderedTasks<Encoded> tasks = new OrderedTasks<>("gguf-encode", threads(tensors, cores))) {
            for (GgufTensor tensor : tensors) {
                for (Chunk chunk : Chunk.of(tensor)) {
                    tasks.submit(chunk.read(fileType));
                    while (tasks.isFull()) {
                        out.write(tasks.take().bytes());
                    }
                }
            }
            while (!tasks.isEmpty()) {
                out.write(tasks.take().bytes());
            }
        }
    }

    static int threads(List<GgufTensor> tensors, int cores) {
        long chunkBytes = Float.BYTES
                * tensors.stream().mapToLong(GgufTensor::chunkElements).max().orElseThrow();
        long affordable = Runtime.getRuntime().maxMemory() / (HEAP_CHUNKS_PER_THREAD * chunkBytes);
        return (int) Math.max(1, Math.min(cores, affordable));
    }

    private static Encoded encode(GgufTensor tensor, GgufType fileType, ByteBuffer chunk, ByteBuffer encoded) {
        try {
            if (fileType == GgufType.Q4_K_M && tensor.type() == TensorType.F32) {
                // llama-quantize also refuses such a norm or bias
                requireFinite(chunk);
            }
            tensor.type().encode(chunk, encoded);
            return encoded::rewind;
        } catch (ArithmeticException e) {
            return () -> {
                throw refusal(tensor, fileType, e);
            };
        }
    }

    private static void requireFinite(ByteBuffer chunk) {
        for (int at = 0; at < chunk.limit(); at += Float.BYTES) {
            if (!Float.isFinite(chunk.getFloat(at))) {
                throw new ArithmeticException(Float.toString(chunk.getFloat(at)));
            }
        }
    }

    private static FormatException refusal(GgufTensor tensor, GgufType fileType, ArithmeticException failure) {
        String weight = String.valueOf(failure.getMessage());
        String remedy = Float.isFinite(Float.parseFloat(weight))
                ? "export with --dtype bf16 or f32"
                : "export an earlier checkpoint, or keep the value with --dtype bf16 or f32";
        return new FormatException(
                "tensor " + tensor.name() + " has the weight " + weight + ", which " + fileType.key()
                        + " cannot represent: " + remedy,
                failure);
    }

    private static ByteBuffer buffer(long bytes) {
        return ByteBuffer.allocate(Math.toIntExact(bytes)).order(ByteOrder.LITTLE_ENDIAN);
    }
}

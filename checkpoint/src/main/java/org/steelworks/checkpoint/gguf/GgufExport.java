package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.Store;

/**
 * Writes a GGUF file under a temporary name and renames it when complete. Streams the weights in chunks of about 1 MiB,
 * or of one attention head.
 *
 * @param modelName the model's name in the file
 * @param metadata further texts for the header, by key
 * @param type the tensor type for matrices
 */
public record GgufExport(
        String modelName,
        ModelLicence licence,
        Map<String, String> metadata,
        GgufArchitecture architecture,
        GgufVocabulary vocabulary,
        GgufType type) {

    private static final int QUANTIZATION_VERSION = 2;

    /**
     * The result of an export.
     *
     * @param f16FallbackCount the number of matrices stored in f16 because their row length is not a multiple of the block size
     */
    public record Report(long bytes, int f16FallbackCount) {}

    /**
     * Writes the file {@code name} in the root of a store, and replaces a file of that name.
     *
     * @throws FormatException if the type cannot represent a weight
     */
    public Report write(WeightSource weights, Store store, String name) throws IOException {
        List<GgufTensor> tensors = GgufTensors.of(architecture, weights, type);
        String temporary = name + ".tmp";
        try {
            long bytes = write(tensors, store, temporary);
            store.rename(temporary, name);
            store.syncFolder("");
            long f16FallbackCount = tensors.stream()
                    .filter(tensor -> tensor.type() == GgufType.F16 && type != GgufType.F16)
                    .count();
            return new Report(bytes, (int) f16FallbackCount);
        } catch (IOException | RuntimeException e) {
            try {
                store.delete(temporary);
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
    }

    private long write(List<GgufTensor> tensors, Store store, String name) throws IOException {
        int maxChunkElements =
                tensors.stream().mapToInt(GgufTensor::chunkElements).max().orElseThrow();
        ByteBuffer fp32Chunk = buffer(maxChunkElements);
        ByteBuffer encoded = buffer(maxChunkElements);
        try (Store.Output out = store.create(name)) {
            out.write(header().finish(tensors));
            for (GgufTensor tensor : tensors) {
                long elements = tensor.shape().elements();
                for (long firstElement = 0; firstElement < elements; firstElement += tensor.chunkElements()) {
                    int bytes = (int) Math.min(tensor.chunkElements(), elements - firstElement) * Float.BYTES;
                    tensor.values().read(firstElement, fp32Chunk.clear().limit(bytes));
                    encode(tensor, fp32Chunk.rewind(), encoded.clear());
                    out.write(encoded.flip());
                }
                out.write(ByteBuffer.allocate(GgufHeader.padding(tensor.bytes())));
            }
            out.sync();
            return out.size();
        }
    }

    private GgufHeader header() {
        GgufHeader header = new GgufHeader();
        header.putString("general.architecture", architecture.name());
        header.putString("general.name", modelName);
        for (String key : List.of("license", "license_name", "license_link")) {
            licence.value(key).ifPresent(value -> header.putString("general." + key.replace('_', '.'), value));
        }
        new TreeMap<>(metadata).forEach(header::putString);
        header.putUint32("general.file_type", type.fileCode());
        header.putUint32("general.quantization_version", QUANTIZATION_VERSION);
        architecture.writeMetadata(header);
        vocabulary.writeMetadata(header);
        return header;
    }

    private static void encode(GgufTensor tensor, ByteBuffer in, ByteBuffer out) {
        try {
            tensor.type().encode(in, out);
        } catch (ArithmeticException e) {
            throw new FormatException(
                    "tensor " + tensor.name() + " has the weight " + e.getMessage() + ", which "
                            + tensor.type().key() + " cannot represent: export with --dtype bf16 or f32",
                    e);
        }
    }

    private static ByteBuffer buffer(int elements) {
        return ByteBuffer.allocate(elements * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
    }
}

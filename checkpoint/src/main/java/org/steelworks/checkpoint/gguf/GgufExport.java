package org.steelworks.checkpoint.gguf;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.huggingface.ExportFile;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.Store;
import org.steelworks.core.digest.Digest128;

/**
 * Writes a GGUF file under a temporary name and renames it when complete. Streams the weights in chunks of about 1 MiB,
 * or of one attention head, and encodes them on all cores.
 *
 * @param modelName the model's name in the file
 * @param metadata further values for the header, by key: each a text, an {@code Integer} or a {@code Double}
 */
public record GgufExport(
        String modelName,
        ModelLicence licence,
        Map<String, Object> metadata,
        GgufArchitecture architecture,
        GgufVocabulary vocabulary,
        GgufType type) {

    private static final int QUANTIZATION_VERSION = 2;

    /**
     * The result of an export.
     *
     * @param bitsPerWeight the mean over all tensors, with their scales and without the header
     * @param f16FallbackCount the number of matrices stored in f16 or bf16 because their row length is not a multiple
     *     of the block size
     */
    public record Report(long bytes, double bitsPerWeight, int f16FallbackCount) {}

    /**
     * Writes the file {@code name} in the root of a store, and replaces a file of that name.
     *
     * @throws FormatException if the type cannot represent a weight
     */
    public Report write(WeightSource weights, Store store, String name) throws IOException {
        return write(weights, store, name, Runtime.getRuntime().availableProcessors(), GgufTensors.CHUNK_ELEMENTS);
    }

    Report write(WeightSource weights, Store store, String name, int cores, int chunkElements) throws IOException {
        List<GgufTensor> tensors = GgufTensors.of(architecture, weights, type, chunkElements);
        String temporary = name + ".tmp";
        try {
            long bytes = write(tensors, store, temporary, cores);
            store.rename(temporary, name);
            store.syncFolder("");
            return report(tensors, bytes);
        } catch (IOException | RuntimeException e) {
            try {
                store.delete(temporary);
            } catch (IOException deleteFailure) {
                e.addSuppressed(deleteFailure);
            }
            throw e;
        }
    }

    /**
     * A file that is computed when it is read. A read throws {@link FormatException} if the type cannot represent a
     * weight.
     *
     * @param headerDigest covers everything but the weights
     */
    public record Streamed(ExportFile file, Digest128 headerDigest, Report report) {}

    /** Returns the bytes that {@link #write} would store, without reading any weight yet. */
    public Streamed stream(WeightSource weights, String name) {
        return stream(weights, name, Runtime.getRuntime().availableProcessors(), GgufTensors.CHUNK_ELEMENTS);
    }

    Streamed stream(WeightSource weights, String name, int cores, int chunkElements) {
        List<GgufTensor> tensors = GgufTensors.of(architecture, weights, type, chunkElements);
        ByteBuffer header = header().finish(tensors);
        GgufContent content = new GgufContent(header, tensors, type, cores);
        return new Streamed(
                new ExportFile(name, content.size(), content),
                Digest128.of(header.duplicate()),
                report(tensors, content.size()));
    }

    private long write(List<GgufTensor> tensors, Store store, String name, int cores) throws IOException {
        try (Store.Output out = store.create(name)) {
            out.write(header().finish(tensors));
            TensorWriter.write(tensors, type, cores, out);
            out.sync();
            return out.size();
        }
    }

    private Report report(List<GgufTensor> tensors, long bytes) {
        long f16FallbackCount = tensors.stream()
                .filter(tensor -> tensor.type() == TensorType.F16 || tensor.type() == TensorType.BF16)
                .filter(tensor ->
                        !type.matrixType().supportsRowLength(tensor.shape().extent(1)))
                .count();
        double tensorBytes = tensors.stream().mapToDouble(GgufTensor::bytes).sum();
        long weights =
                tensors.stream().mapToLong(tensor -> tensor.shape().elements()).sum();
        return new Report(bytes, Byte.SIZE * tensorBytes / (double) weights, (int) f16FallbackCount);
    }

    private GgufHeader header() {
        GgufHeader header = new GgufHeader();
        header.putString("general.architecture", architecture.name());
        header.putString("general.name", modelName);
        for (String key : List.of("license", "license_name", "license_link")) {
            licence.value(key).ifPresent(value -> header.putString("general." + key.replace('_', '.'), value));
        }
        new TreeMap<>(metadata).forEach(header::put);
        header.putUint32("general.file_type", type.fileCode());
        header.putUint32("general.quantization_version", QUANTIZATION_VERSION);
        architecture.writeMetadata(header);
        vocabulary.writeMetadata(header);
        return header;
    }
}

package org.steelworks.checkpoint.huggingface;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.checkpoint.format.ElementType;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.format.SafetensorsHeader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.store.SafetensorsReader;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.tensor.Shape;

/**
 * The file in which a model folder lists its {@link MergedAdapter}s. It has the safetensors format, with the fp32 tensors
 * {@code MODULE.lora_A.weight} and {@code MODULE.lora_B.weight}. Its name has another extension, because some programs
 * load every safetensors file of a folder as weights. Not thread-safe.
 */
public final class MergedAdapterFile implements MergedAdapter.Reader, Closeable {
    /** The name of the file. */
    public static final String FILE = "steelworks_qlora.tensors";

    private static final String WEIGHT = ".weight";

    private final SafetensorsReader file;

    /** The matrix that was read last. Weights are read in many small ranges. */
    private String cachedName = "";

    private Optional<MergedAdapter> cached = Optional.empty();

    private MergedAdapterFile(SafetensorsReader file) {
        this.file = file;
    }

    /** Whether a model folder has the file. */
    public static boolean isIn(Path folder) {
        return Files.exists(folder.resolve(FILE), LinkOption.NOFOLLOW_LINKS);
    }

    /** @throws FormatException if the file is damaged, or is not for a model with this table */
    static MergedAdapterFile open(Path folder, ParameterTable table) throws IOException {
        SafetensorsReader file = null;
        try {
            Path target = folder.resolve(FILE).toRealPath();
            file = SafetensorsReader.open(
                    new DirectoryStore(target.getParent()), target.getFileName().toString());
            checkTensors(file.header(), table);
            return new MergedAdapterFile(file);
        } catch (FormatException | NoSuchFileException e) {
            if (file != null) {
                file.close();
            }
            throw new FormatException(
                    folder.resolve(FILE) + " cannot be used (" + e.getMessage() + "): export or copy the model again."
                            + " Without that file, only QLoRA would lose what the model has learnt",
                    e);
        }
    }

    private static void checkTensors(SafetensorsHeader header, ParameterTable table) {
        Set<SafetensorsHeader.TensorSpec> expected = new HashSet<>();
        for (Parameter matrix : matrices(table)) {
            SafetensorsHeader.Entry a = header.find(tensorName(matrix, LoraAdapter.A_SUFFIX));
            if (a != null && a.shape().rank() == 2 && a.shape().extent(0) > 0) {
                expected.addAll(tensors(matrix, a.shape().extent(0)));
            }
        }
        for (SafetensorsHeader.Entry tensor : header.entries()) {
            if (!expected.remove(new SafetensorsHeader.TensorSpec(tensor.name(), tensor.type(), tensor.shape()))) {
                throw new FormatException(
                        "the model has no place for " + tensor.name() + " of shape " + tensor.shape());
            }
        }
        if (!expected.isEmpty()) {
            throw new FormatException("a matrix A has no matrix B");
        }
    }

    /** Returns the file for an export, or empty if its weights have no merged adapter. It holds one matrix's part at a time. */
    static Optional<ExportFile> of(ParameterTable table, MergedAdapter.Reader weights) throws IOException {
        List<SafetensorsHeader.TensorSpec> tensors = new ArrayList<>();
        Map<String, Parameter> matrixOf = new HashMap<>();
        for (Parameter matrix : matrices(table)) {
            for (MergedAdapter part : weights.mergedAdapter(matrix).stream().toList()) {
                for (SafetensorsHeader.TensorSpec tensor : tensors(matrix, part.rank())) {
                    tensors.add(tensor);
                    matrixOf.put(tensor.name(), matrix);
                }
            }
        }
        if (tensors.isEmpty()) {
            return Optional.empty();
        }
        SafetensorsHeader header = SafetensorsHeader.inOrder(tensors);
        return Optional.of(new ExportFile(
                FILE,
                header.fileBytes(),
                new ShardContent(
                        header,
                        (tensor, first, out) -> {
                            MergedAdapter part =
                                    weights.mergedAdapter(matrixOf.get(tensor)).orElseThrow();
                            out.asFloatBuffer()
                                    .put(
                                            tensor.endsWith(LoraAdapter.A_SUFFIX) ? part.a() : part.b(),
                                            (int) first,
                                            out.remaining() / Float.BYTES);
                        },
                        Map.of())));
    }

    private static List<Parameter> matrices(ParameterTable table) {
        return table.parameters().stream()
                .filter(parameter -> Nf4Layout.quantizes(table, parameter)
                        && parameter.shape().rank() == 2)
                .toList();
    }

    private static List<SafetensorsHeader.TensorSpec> tensors(Parameter matrix, long rank) {
        return List.of(
                new SafetensorsHeader.TensorSpec(
                        tensorName(matrix, LoraAdapter.A_SUFFIX),
                        ElementType.F32,
                        Shape.of(rank, matrix.shape().extent(1))),
                new SafetensorsHeader.TensorSpec(
                        tensorName(matrix, LoraAdapter.B_SUFFIX),
                        ElementType.F32,
                        Shape.of(matrix.shape().extent(0), rank)));
    }

    private static String tensorName(Parameter matrix, String suffix) {
        return matrix.name().substring(0, matrix.name().length() - WEIGHT.length()) + suffix;
    }

    @Override
    public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
        if (!matrix.name().equals(cachedName)) {
            SafetensorsHeader.Entry a = matrix.name().endsWith(WEIGHT)
                    ? file.header().find(tensorName(matrix, LoraAdapter.A_SUFFIX))
                    : null;
            cached = a == null
                    ? Optional.empty()
                    : Optional.of(new MergedAdapter(
                            Math.toIntExact(a.shape().extent(0)),
                            values(a),
                            values(file.header().find(tensorName(matrix, LoraAdapter.B_SUFFIX)))));
            cachedName = matrix.name();
        }
        return cached;
    }

    private float[] values(SafetensorsHeader.Entry tensor) throws IOException {
        ByteBuffer bytes = bytes(tensor);
        float[] values = new float[bytes.remaining() / Float.BYTES];
        bytes.asFloatBuffer().get(values);
        return values;
    }

    private ByteBuffer bytes(SafetensorsHeader.Entry tensor) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(tensor.bytes())).order(ByteOrder.LITTLE_ENDIAN);
        file.read(tensor, 0, bytes);
        return bytes.flip();
    }

    /** Returns a digest of this file's tensors together with the digest of the model's weights. */
    Digest128 digestWith(Digest128 weights) throws IOException {
        DigestStream digest = new DigestStream();
        digest.put(StandardCharsets.UTF_8.encode(weights.hex()));
        for (SafetensorsHeader.Entry tensor : file.header().entries()) {
            digest.put(StandardCharsets.UTF_8.encode(tensor.name()));
            digest.put(bytes(tensor));
        }
        return digest.digest();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

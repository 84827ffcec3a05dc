package org.steelworks.core.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.core.spec.LoraSpec;

/**
 * The weights of a LoRA adapter, in memory. The arrays must not be modified.
 *
 * @param scale the factor applied to {@code B_SUFFIX A_SUFFIX}
 * @param modules keyed by the full name of the adapted linear layer
 */
public record LoraAdapter(int rank, float scale, SortedMap<String, LowRank> modules) {
    /** The suffix that turns a linear layer's name into the name of its matrix A. */
    public static final String A_SUFFIX = ".lora_A.weight";

    /** The suffix of matrix B. */
    public static final String B_SUFFIX = ".lora_B.weight";

    /** A of shape [rank, inputs] and B of shape [outputs, rank], both row-major. */
    public record LowRank(float[] a, float[] b) {
        /** Adds {@code scale * B A} to a range of the matrix. */
        void addTo(int rank, float scale, long startIndex, FloatBuffer range) {
            int inFeatures = a.length / rank;
            float[] sums = new float[inFeatures];
            float[] row = new float[inFeatures];
            for (int position = 0; position < range.limit(); ) {
                int rowIndex = (int) ((startIndex + position) / inFeatures);
                int startColumn = (int) ((startIndex + position) % inFeatures);
                int count = Math.min(inFeatures - startColumn, range.limit() - position);
                Arrays.fill(sums, 0);
                for (int k = 0; k < rank; k++) {
                    // equal indices in both arrays let the JIT compiler vectorize the loop
                    System.arraycopy(a, k * inFeatures + startColumn, row, 0, count);
                    addScaled(sums, b[rowIndex * rank + k], row, count);
                }
                range.get(position, row, 0, count);
                addScaled(row, scale, sums, count);
                range.put(position, row, 0, count);
                position += count;
            }
        }
    }

    /** Reads a range of a parameter as little-endian fp32, up to the buffer's limit. */
    public interface ParameterReader {
        void read(Parameter parameter, long startIndex, ByteBuffer out) throws IOException;
    }

    /** Reads the adapter listed in {@code table}, whose model must have one. */
    public static LoraAdapter read(ParameterTable table, ParameterReader source) throws IOException {
        SortedMap<String, LowRank> modules = new TreeMap<>();
        for (Parameter a : table.parameters()) {
            if (a.name().endsWith(A_SUFFIX)) {
                String module = a.name().substring(0, a.name().length() - A_SUFFIX.length());
                modules.put(module, new LowRank(values(a, source), values(table.find(module + B_SUFFIX), source)));
            }
        }
        LoraSpec lora = table.spec().lora();
        return new LoraAdapter(lora.rank(), (float) lora.scale(), modules);
    }

    private static float[] values(Parameter parameter, ParameterReader source) throws IOException {
        float[] values = new float[Math.toIntExact(parameter.length())];
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        source.read(parameter, 0, bytes);
        bytes.clear().asFloatBuffer().get(values);
        return values;
    }

    /** Reads a range of A or B, like a {@link ParameterReader}. */
    public void read(Parameter parameter, long startIndex, ByteBuffer out) {
        String name = parameter.name();
        LowRank module = modules.get(name.substring(0, name.length() - A_SUFFIX.length()));
        out.asFloatBuffer()
                .put(name.endsWith(A_SUFFIX) ? module.a : module.b, (int) startIndex, out.remaining() / Float.BYTES);
        out.position(out.limit());
    }

    /** Returns a configuration whose table has this adapter's parameters. */
    public LoraSpec spec() {
        return new LoraSpec(rank, (double) scale * rank, List.copyOf(modules.keySet()));
    }

    /** Returns the adapter's parameter count. */
    public long elements() {
        return modules.values().stream()
                .mapToLong(module -> (long) module.a.length + module.b.length)
                .sum();
    }

    /**
     * Merges the adapter into a range of a base weight by adding {@code scale * B A}. The result does not depend on how
     * the weight is split into ranges.
     *
     * @param startIndex the index of the range's first element within the parameter
     */
    public void mergeInto(Parameter parameter, long startIndex, FloatBuffer range) {
        moduleOf(parameter).ifPresent(module -> module.addTo(rank, scale, startIndex, range));
    }

    /** Returns what {@link #mergeInto} adds to a base weight. */
    public Optional<MergedAdapter> partOf(Parameter parameter) {
        return moduleOf(parameter).map(module -> new MergedAdapter(rank, module.a, module.b).times(scale));
    }

    private Optional<LowRank> moduleOf(Parameter parameter) {
        String name = parameter.name();
        return Optional.ofNullable(
                name.endsWith(".weight") ? modules.get(name.substring(0, name.lastIndexOf('.'))) : null);
    }

    private static void addScaled(float[] sums, float factor, float[] values, int count) {
        for (int i = 0; i < count; i++) {
            sums[i] += factor * values[i];
        }
    }
}

package org.steelworks.core.model;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import org.steelworks.core.spec.LoraSpec;

/**
 * The weights of a LoRA adapter, in memory. The arrays must not be modified.
 *
 * @param scale the factor applied to {@code B A}
 * @param modules keyed by the full name of the adapted linear layer
 */
public record LoraAdapter(int rank, float scale, SortedMap<String, LowRank> modules) {
    /** The suffix that turns a linear layer's name into the name of its matrix A. */
    public static final String A = ".lora_A.weight";

    /** The suffix of matrix B. */
    public static final String B = ".lora_B.weight";

    /** A of shape [rank, inputs] and B of shape [outputs, rank], both row-major. */
    public record LowRank(float[] a, float[] b) {}

    /** Reads a range of a parameter as little-endian fp32, up to the buffer's limit. */
    public interface Source {
        void read(Parameter parameter, long first, ByteBuffer out) throws IOException;
    }

    /** Reads the adapter listed in {@code table}, whose model must have one. */
    public static LoraAdapter read(ParameterTable table, Source source) throws IOException {
        SortedMap<String, LowRank> modules = new TreeMap<>();
        for (Parameter a : table.parameters()) {
            if (a.name().endsWith(A)) {
                String module = a.name().substring(0, a.name().length() - A.length());
                modules.put(module, new LowRank(values(a, source), values(table.find(module + B), source)));
            }
        }
        LoraSpec lora = table.spec().lora();
        return new LoraAdapter(lora.rank(), (float) lora.scale(), modules);
    }

    private static float[] values(Parameter parameter, Source source) throws IOException {
        float[] values = new float[Math.toIntExact(parameter.length())];
        ByteBuffer bytes = ByteBuffer.allocate(values.length * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        source.read(parameter, 0, bytes);
        bytes.clear().asFloatBuffer().get(values);
        return values;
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
     * @param first the index of the range's first element within the parameter
     */
    public void addTo(Parameter parameter, long first, FloatBuffer range) {
        LowRank module = parameter.name().endsWith(".weight")
                ? modules.get(parameter.name().substring(0, parameter.name().lastIndexOf('.')))
                : null;
        if (module == null) {
            return;
        }
        int inputs = module.a.length / rank;
        float[] sums = new float[inputs];
        float[] row = new float[inputs];
        for (int at = 0; at < range.limit(); ) {
            int output = (int) ((first + at) / inputs);
            int from = (int) ((first + at) % inputs);
            int count = Math.min(inputs - from, range.limit() - at);
            Arrays.fill(sums, 0);
            for (int k = 0; k < rank; k++) {
                // equal indices in both arrays let the JIT compiler vectorize the loop
                System.arraycopy(module.a, k * inputs + from, row, 0, count);
                addMultiple(sums, module.b[output * rank + k], row, count);
            }
            range.get(at, row, 0, count);
            addMultiple(row, scale, sums, count);
            range.put(at, row, 0, count);
            at += count;
        }
    }

    private static void addMultiple(float[] sums, float factor, float[] values, int count) {
        for (int i = 0; i < count; i++) {
            sums[i] += factor * values[i];
        }
    }
}

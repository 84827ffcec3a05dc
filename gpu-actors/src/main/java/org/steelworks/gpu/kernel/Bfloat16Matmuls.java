package org.steelworks.gpu.kernel;

import java.util.List;
import java.util.Map;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.tensor.Placement;

/** Decides whether a model's bf16 matmuls run on fp32 copies of their operands. */
public enum Bfloat16Matmuls {
    /** They do where the CPU lacks bf16 instructions, and for the shapes that it is known to compute wrongly. */
    BY_CPU_AND_SHAPE,
    NATIVE,
    UPCAST;

    boolean upcasts(ParameterTable table, Placement placement) {
        return this == UPCAST || (this == BY_CPU_AND_SHAPE && areUpcast(table, placement));
    }

    /** Whether the kernels upcast the operands for this model on this machine's device, unless a self-test fails. */
    public static boolean areUpcast(ParameterTable table, Placement placement) {
        return placement != Placement.CUDA && areUpcast(table, CpuInfo.read());
    }

    /**
     * Without AMX, libtorch 2.7's bf16 matmul on x86-64 ignores the stride of an operand that has one column, and reads
     * other elements. Its fp32 matmul does not have that fault.
     */
    static boolean areUpcast(ParameterTable table, CpuInfo cpu) {
        boolean ignoresStrides = !cpu.isArm() && !cpu.features().contains("amx_bf16");
        return !cpu.hasBf16() || (ignoresStrides && multipliesSingleColumns(table));
    }

    /**
     * Whether a run would have wrong gradients without the upcast of single columns, as it had before release 0.4.0.
     *
     * @param items the items of the run's fingerprint, which may come from another machine
     */
    public static boolean needCorrection(ParameterTable table, Map<String, String> items) {
        List<String> features = List.of(items.getOrDefault("cpu.vector", "").split(" "));
        return Placement.HOST.device().equals(items.get("device"))
                && TrainSpec.Precision.BF16_MIXED.key().equals(items.get("precision"))
                && features.contains("avx512_bf16")
                && !features.contains("amx_bf16")
                && multipliesSingleColumns(table);
    }

    /**
     * Whether a weight gradient multiplies one column of a wider tensor. That happens for an adapter of rank 1, for an
     * adapted projection with one output, and for a split LM head whose last block has one row.
     */
    private static boolean multipliesSingleColumns(ParameterTable table) {
        ModelSpec spec = table.spec();
        if (spec.hasLora()) {
            int rank = spec.lora().rank();
            return rank == 1 || table.parameters().stream().anyMatch(matrix -> matrix.length() == rank);
        }
        return table.pieces().stream().anyMatch(piece -> piece.first() > 0 && piece.length() == spec.hiddenSize());
    }
}

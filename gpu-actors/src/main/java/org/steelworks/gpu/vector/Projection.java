package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.List;

/**
 * Linear modules with one input, whose results lie side by side in {@link #out}. Each result starts at a multiple of
 * {@link Kernels#PANEL}. An output is the base product, plus LoRA's product, plus the bias, added in that order.
 */
final class Projection {
    /**
     * One matmul of a parallel step.
     *
     * @param in the input, or null for that of the projection
     */
    private record Matmul(PackedMatrix weight, Activations in, Activations out, int column) {}

    private record Bias(float[] values, int column) {}

    final Activations out;

    private final ComputeThreads threads;
    private final List<PackedMatrix> matrices;
    private final List<Matmul> baseAndLoraA = new ArrayList<>();
    private final List<Matmul> loraB = new ArrayList<>();
    private final List<Bias> biases = new ArrayList<>();

    /**
     * @param modules the full names of the modules
     * @param purpose selects the {@linkplain Workspace#buffer buffer} of the results
     */
    Projection(Workspace workspace, List<String> modules, String purpose) {
        this.threads = workspace.threads;
        this.matrices = modules.stream()
                .map(module -> workspace.weights.matrix(module + ".weight"))
                .toList();
        this.out = workspace.buffer(
                purpose,
                matrices.stream()
                        .mapToLong(matrix -> PackedMatrix.padded(matrix.outFeatures))
                        .sum());
        int column = 0;
        for (int i = 0; i < modules.size(); i++) {
            baseAndLoraA.add(new Matmul(matrices.get(i), null, out, column));
            PackedAdapter.LowRank adapter = workspace.adapter.of(modules.get(i));
            if (adapter != null) {
                Activations low = workspace.buffer("LoRA " + i, adapter.a().outFeatures);
                baseAndLoraA.add(new Matmul(adapter.a(), null, low, 0));
                loraB.add(new Matmul(adapter.b(), low, out, column));
            }
            float[] bias = workspace.weights.vector(modules.get(i) + ".bias");
            if (bias != null) {
                biases.add(new Bias(bias, column));
            }
            column += PackedMatrix.padded(matrices.get(i).outFeatures);
        }
    }

    /** Returns the column of {@link #out} that has an output, whose index counts all modules without their padding. */
    int column(long output) {
        int column = 0;
        long rest = output;
        for (PackedMatrix matrix : matrices) {
            if (rest < matrix.outFeatures) {
                break;
            }
            rest -= matrix.outFeatures;
            column += PackedMatrix.padded(matrix.outFeatures);
        }
        return Math.toIntExact(column + rest);
    }

    void apply(Activations x, int rows) {
        run(baseAndLoraA, x, rows, false);
        if (!loraB.isEmpty()) {
            run(loraB, x, rows, true);
        }
        if (!biases.isEmpty()) {
            threads.run(rows, (row, thread) -> addBiases(row));
        }
    }

    private void addBiases(int row) {
        float[] sums = out.values;
        for (Bias bias : biases) {
            int offset = out.offset(row) + bias.column;
            for (int i = 0; i < bias.values.length; i++) {
                sums[offset + i] += bias.values[i];
            }
        }
    }

    private void run(List<Matmul> matmuls, Activations x, int rows, boolean accumulate) {
        int count = 0;
        for (Matmul matmul : matmuls) {
            matmul.out.reserve(rows);
            count += matmul.weight.taskCount(rows);
        }
        threads.run(count, (index, thread) -> {
            int task = index;
            for (Matmul matmul : matmuls) {
                if (task < matmul.weight.taskCount(rows)) {
                    Activations in = matmul.in == null ? x : matmul.in;
                    matmul.weight.multiply(task, in, rows, matmul.out, matmul.column, accumulate);
                    return;
                }
                task -= matmul.weight.taskCount(rows);
            }
        });
    }
}

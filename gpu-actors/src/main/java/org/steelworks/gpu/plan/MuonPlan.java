package org.steelworks.gpu.plan;

import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * The cost of Muon's Newton-Schulz iterations, as {@code kernels/muon.ts} computes them. It is zero with AdamW.
 *
 * @param flops the operations for all matrices in one step
 * @param deviceBytes the peak temporary memory on the run's device, which is needed after the activations are freed
 * @param hostBytes the peak temporary host memory of a GPU run
 */
record MuonPlan(double flops, long deviceBytes, long hostBytes) {
    private static final int MAX_GRAM_ITERATIONS = 5;

    static MuonPlan of(ParameterTable table, TrainSpec train) {
        return switch (train.optimizer().name()) {
            case ADAMW -> new MuonPlan(0, 0, 0);
            case MUON -> of(table, train.optimizer().muon(), train.device());
        };
    }

    private static MuonPlan of(ParameterTable table, MuonSpec muon, TrainSpec.Device device) {
        double flops = 0;
        long deviceElements = 0;
        long hostElements = 0;
        for (Parameter parameter : table.parameters()) {
            if (table.isLayerMatrix(parameter)) {
                long side =
                        Math.min(parameter.shape().extent(0), parameter.shape().extent(1));
                flops += flops(side, parameter.length() / side, muon.nsSteps(), device);
                // The matrix exists as pieces, joined, and before and after an iteration, beside four square matrices.
                deviceElements = Math.max(deviceElements, 4 * (parameter.length() + side * side));
                hostElements = Math.max(hostElements, 3 * parameter.length());
            }
        }
        return new MuonPlan(flops, deviceElements * Float.BYTES, hostElements * Float.BYTES);
    }

    private static double flops(long shortSide, long longSide, int iterations, TrainSpec.Device device) {
        double squareProduct = 2.0 * shortSide * shortSide * shortSide;
        double fullProduct = 2.0 * shortSide * shortSide * longSide;
        boolean usesGram = device == TrainSpec.Device.CPU && 2 * longSide > 3 * shortSide;
        int cheaper = usesGram ? Math.min(iterations, MAX_GRAM_ITERATIONS) - 1 : 0;
        return cheaper * 4 * squareProduct + (iterations - cheaper) * (2 * fullProduct + squareProduct);
    }
}

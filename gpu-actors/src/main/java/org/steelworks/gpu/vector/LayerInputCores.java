package org.steelworks.gpu.vector;

import java.util.List;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;

/** The cores that gate the {@link BlockSpec.LayerInputs}, and the context that they share. */
final class LayerInputCores {
    private static final float SQRT_HALF = (float) Math.sqrt(0.5);

    private final Workspace workspace;
    private final Projection context;
    private final float[] gain;

    LayerInputCores(Workspace workspace) {
        this.workspace = workspace;
        String module = ParameterTable.CONTEXT_PROJECTION.replace(".weight", "");
        this.context = new Projection(workspace, List.of(module), "context");
        this.gain = workspace.weights.vector(ParameterTable.CONTEXT_GAIN);
    }

    /** Projects the embedded tokens of a pass for all layers. Each core then normalizes its own slice in place. */
    void begin(Activations embedded, int rows) {
        context.apply(embedded, rows);
    }

    Core of(int layer) {
        String name = LoraSpec.module(layer, ParameterTable.LAYER_EMBEDDING);
        Gating.Curve curve = Gating.Curve.ofMlp(workspace.spec);
        return (pass, z, u) -> {
            Embedding embedding = workspace.weights.embedding(name);
            workspace.threads.run(pass.rows(), (row, thread) -> {
                int input = u.offset(row);
                embedding.row(pass.ids()[row], u.values, input);
                addContext(layer, pass.tokenIndices()[row], u.values, input);
                workspace
                        .gating(thread)
                        .multiply(curve, z.values, z.offset(row), u.values, input, u.values, input, u.width);
            });
        };
    }

    /** Turns a row of the layer's embedding, which starts at {@code from}, into the layer's input. */
    private void addContext(int layer, int tokenIndex, float[] x, int from) {
        int size = gain.length;
        float[] slices = context.out.values;
        int slice = context.out.offset(tokenIndex) + layer * size;
        Activations.scale(slices, slice, size, (float) (1 / Math.sqrt(workspace.spec.hiddenSize())));
        workspace.norm(slices, slice, gain, slices, slice);
        float multiplier = (float) Math.sqrt(size);
        for (int i = 0; i < size; i++) {
            x[from + i] = (slices[slice + i] + multiplier * x[from + i]) * SQRT_HALF;
        }
    }
}

package org.steelworks.gpu.vector;

import java.util.List;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.LoraSpec;

/** Computes one {@link Block}: its norms, its projections with LoRA, its {@link Core}, and the residual sum. */
final class BlockFrame {
    private final Workspace workspace;
    /** Null if the block has no such norm, like the next one. */
    private final float[] preNorm;

    private final float[] postNorm;
    private final Projection in;
    private final Core core;
    private final Projection out;
    private final Activations normed;
    private final Activations coreResult;
    private final float multiplier;

    /** @param layerInputs null if the model has none */
    BlockFrame(Workspace workspace, int layer, Block block, LayerInputCores layerInputs) {
        this.workspace = workspace;
        this.preNorm =
                block.preNorm().map(norm -> workspace.vector(layer, norm)).orElse(null);
        this.postNorm =
                block.postNorm().map(norm -> workspace.vector(layer, norm)).orElse(null);
        this.in = new Projection(workspace, modules(layer, block.inputs()), "core input");
        this.out = new Projection(workspace, modules(layer, List.of(block.output())), "branch");
        this.normed = workspace.buffer("normed", workspace.spec.hiddenSize());
        this.coreResult = workspace.buffer("core result", block.output().inFeatures());
        this.multiplier = (float) workspace.spec.blocks().multipliers().residual();
        List<float[]> own = block.coreParameters().stream()
                .map(tensor -> workspace.vector(layer, tensor))
                .toList();
        this.core = switch (block.core()) {
            case GATED_MLP ->
                block.carriedWidth() == 0 ? new GatedMlpCore(workspace, layer, in) : layerInputs.of(layer);
            case ATTENTION -> new AttentionCore(workspace, layer, in, own);
            case CONVOLUTION -> new ConvolutionCore(workspace, layer, own);
            case DELTA_RULE -> new DeltaRuleCore(workspace, layer, in, own);
        };
    }

    private static List<String> modules(int layer, List<Block.Linear> linears) {
        return linears.stream()
                .map(linear -> LoraSpec.module(layer, linear.name()))
                .toList();
    }

    /** Adds the block's branch to the residual stream. */
    void forward(Pass pass, Activations hidden) {
        int rows = pass.rows();
        if (preNorm != null) {
            normed.reserve(rows);
            workspace.threads.run(
                    rows,
                    (row, thread) -> workspace.norm(
                            hidden.values, hidden.offset(row), preNorm, normed.values, normed.offset(row)));
        }
        in.apply(preNorm == null ? hidden : normed, rows);
        coreResult.reserve(rows);
        core.forward(pass, in.out, coreResult);
        out.apply(coreResult, rows);
        workspace.threads.run(rows, (row, thread) -> addBranch(hidden, row));
    }

    private void addBranch(Activations hidden, int row) {
        float[] sums = hidden.values;
        float[] branch = out.out.values;
        int from = hidden.offset(row);
        int to = from + hidden.width;
        if (postNorm != null) {
            workspace.norm(branch, from, postNorm, branch, from);
        }
        for (int i = from; i < to; i++) {
            sums[i] += multiplier * branch[i];
        }
    }
}

package org.steelworks.gpu.vector;

/** The core of SwiGLU and GeGLU. */
final class GatedMlpCore implements Core {
    private final Workspace workspace;
    private final Gating.Curve curve;
    private final int upColumn;

    GatedMlpCore(Workspace workspace, int layer, Projection in) {
        this.workspace = workspace;
        this.curve = Gating.Curve.ofMlp(workspace.spec);
        this.upColumn = in.column(workspace.spec.innerSizeOf(layer));
    }

    @Override
    public void forward(Pass pass, Activations z, Activations u) {
        workspace.threads.run(pass.rows(), (row, thread) -> {
            Gating gating = workspace.gating(thread);
            int gate = z.offset(row);
            gating.multiply(curve, z.values, gate, z.values, gate + upColumn, u.values, u.offset(row), u.width);
        });
    }
}

package org.steelworks.gpu.train;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.gpu.generate.Sampling;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.state.StateSource;
import org.steelworks.gpu.tensor.FlatVectors;

/** Generates a batch of answers with libtorch as a run does, for measurements. Device thread only. */
public final class RolloutTrial implements AutoCloseable {
    private final SteelDecoder decoder;
    private final ReferenceWeights base;
    private final RowSampler sampler;

    /** Null if the model has no adapter. */
    private final DeviceVectors adapter;

    /** @param positions the length of the longest sequence */
    public RolloutTrial(
            KernelLibrary library,
            ParameterTable table,
            TrainSpec.Precision precision,
            Arithmetic arithmetic,
            int positions,
            StateSource source)
            throws IOException {
        this.decoder = new SteelDecoder(library, table, precision, arithmetic, positions);
        this.base = new ReferenceWeights(library, decoder, precision, BufferSource.PRIVATE);
        base.load(source);
        this.sampler = new RowSampler(decoder.placement(), table.spec().vocabSize(), library.threads());
        this.adapter = table.spec().hasLora() ? decoder.bind(FlatVectors.zeros(table)) : null;
        if (adapter != null) {
            adapter.attachToBase(base.weights());
        }
    }

    /** Generates {@code rows} answers of this many tokens. */
    public void generate(int[] prompt, Sampling sampling, int rows, int tokens) {
        DeviceVectors weights = adapter == null ? base.weights() : adapter;
        RolloutBatch.generateOnce(
                new TorchBatchDecoder(decoder, weights, sampler, () -> false),
                List.of(new Rollouts.Group(prompt, Collections.nCopies(rows, sampling), tokens)),
                Set.of());
    }

    @Override
    public void close() {
        sampler.close();
        if (adapter != null) {
            adapter.close();
        }
        base.close();
        decoder.close();
    }
}

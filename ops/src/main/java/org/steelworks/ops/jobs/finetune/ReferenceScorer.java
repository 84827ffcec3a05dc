package org.steelworks.ops.jobs.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import org.steelworks.core.example.RowScorer;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.TokenObjective;

/** The reference of a run that learns from pairs, on a device thread of its own. */
final class ReferenceScorer implements RowScorer, AutoCloseable {
    private final DeviceThread device;
    private final KernelLibrary library;
    private final SteelDecoder decoder;
    private final DeviceVectors weights;

    /** @param folder of the model */
    ReferenceScorer(RunSpec spec, Path folder) {
        this.device = DeviceThread.start(new DeviceSettings(spec.cluster().threadsPerWorker(), 1));
        try (ModelFolder model = ModelFolder.open(folder)) {
            this.library = device.call("open kernels", KernelLibrary::open);
            this.decoder = device.call(
                    "open the reference",
                    () -> new SteelDecoder(
                            library,
                            ParameterTable.of(model.spec()),
                            spec.train().precision()));
            this.weights = device.call("load the reference", () -> {
                try {
                    return decoder.bind(model.weights());
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (IOException e) {
            device.close();
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public double[] score(int[] rows, int count) {
        return device.call("score rows", () -> {
            TokenObjective.Seen seen = decoder.seen(MicroBatch.ofRows(rows, count), weights, () -> false);
            double[] sums = new double[count];
            for (int row = 0; row < count; row++) {
                sums[row] = seen.sum(row);
            }
            return sums;
        });
    }

    @Override
    public void close() {
        device.call("close the reference", () -> {
            weights.close();
            decoder.close();
            library.close();
            return null;
        });
        device.close();
    }
}

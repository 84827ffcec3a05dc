package org.steelworks.ops.run.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.example.RowScorer;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.inference.ModelFolder;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.Nf4Loader;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.selftest.SelfTestCase;
import org.steelworks.gpu.selftest.TestedKernels;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.ops.run.folder.RunFolder;

/** Computes sequence log-probabilities under DPO's reference model, on a dedicated device thread. */
public final class ReferenceScorer implements RowScorer, AutoCloseable {
    /**
     * The compute settings of the run's workers, so that the reference model rounds exactly like the policy.
     *
     * @param nf4 whether the reference is the run's quantized base
     * @param arithmetic see {@link Arithmetic#forReference}
     */
    public record Settings(
            TrainSpec.Device device,
            TrainSpec.Precision precision,
            int threads,
            TrainSpec.Kernels kernels,
            boolean nf4,
            Arithmetic arithmetic) {
        /**
         * A run that has lost its encoded examples scores them again with the kernels and the arithmetic of its oldest
         * checkpoint. Blocks on disk I/O.
         *
         * @param newest the newest arithmetic of the release that accepted the job
         */
        public static Settings of(RunSpec.Training run, Path dir, Arithmetic newest) throws IOException {
            Path checkpoints = RunFolder.checkpoints(dir, run.checkpoint());
            List<CheckpointCatalog.Listing> saved = Files.isDirectory(checkpoints)
                    ? new CheckpointCatalog(new DirectoryStore(checkpoints)).list()
                    : List.of();
            Optional<Fingerprint> stored = saved.stream()
                    .filter(CheckpointCatalog.Listing::complete)
                    .map(listing -> listing.checkpoint().manifest().facts().fingerprint())
                    .filter(Objects::nonNull)
                    .findFirst();
            Arithmetic ofRun = stored.map(Arithmetic::of).orElse(newest.forNewRun(run));
            ModelSpec model = run.model().spec();
            boolean nf4 = model.hasNf4Base() && run.objective().namedReference().isEmpty();
            // The scorer of an earlier run takes the stock kernels by itself if the reference always needs the general
            // block. The recipe's value then decides only how NF4 is expanded.
            boolean forcesStock = !ofRun.batchesSpans()
                    && model.needsGeneralBlock(run.data().sequenceLength())
                    && !(nf4 && model.needsGeneralBlock(1));
            return new Settings(
                    run.train().device(),
                    run.train().precision(),
                    run.cluster().threadsPerWorker(),
                    forcesStock
                            ? TrainSpec.Kernels.STOCK
                            : stored.map(Fingerprint::kernelSet)
                                    .orElse(run.train().kernels()),
                    nf4,
                    ofRun.forReference());
        }
    }

    private final DeviceThread device;
    private final KernelLibrary library;
    private final SteelDecoder decoder;
    private final DeviceVectors weights;
    private final DigestStream identity = new DigestStream();

    /** @param folder the model folder */
    public ReferenceScorer(Settings settings, Path folder) {
        this.device = DeviceThread.start(Placement.of(settings.device()), new DeviceSettings(settings.threads(), 1));
        try (ModelFolder model = ModelFolder.open(folder)) {
            this.library = device.call("open kernels", () -> kernels(settings, model.spec()));
            this.decoder = device.call(
                    "open the reference",
                    () -> new SteelDecoder(
                            library, ParameterTable.of(model.spec()), settings.precision(), settings.arithmetic()));
            this.weights = device.call("load the reference", () -> {
                try {
                    DeviceVectors loaded = settings.nf4() ? loadQuantized(model, settings.precision()) : load(model);
                    identity.put(StandardCharsets.UTF_8.encode(model.spec() + " " + settings.precision() + " "
                            + library.set() + " " + settings.arithmetic() + " "
                            + DeviceFingerprint.items(library, settings.arithmetic())));
                    return loaded;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
        } catch (IOException e) {
            device.close();
            throw new UncheckedIOException(e);
        }
    }

    private DeviceVectors load(ModelFolder model) throws IOException {
        FlatVectors loaded = model.weights();
        loaded.buffers().forEach(buffer -> identity.put(buffer.duplicate()));
        return decoder.bind(loaded);
    }

    private DeviceVectors loadQuantized(ModelFolder model, TrainSpec.Precision precision) throws IOException {
        ParameterTable table = decoder.table();
        identity.put(StandardCharsets.UTF_8.encode(LoraSpec.BaseFormat.NF4.key()
                + WeightSource.digest(table, model.source()).hex()));
        return Nf4Loader.load(
                library,
                table,
                precision == TrainSpec.Precision.BF16_MIXED ? DType.BF16 : DType.F32,
                Nf4Loader.Source.of(table, model.source()::read),
                model.source(),
                Nf4Loader.Storage.PRIVATE);
    }

    /** A GPU chooses its kernels by the same tests as the run's workers. */
    private static KernelLibrary kernels(Settings settings, ModelSpec model) {
        if (settings.device() != TrainSpec.Device.CUDA) {
            return KernelLibrary.open();
        }
        try (KernelLibrary cpu = KernelLibrary.open()) {
            // The reference may be of another family than the run's model.
            boolean onlyStock =
                    model.needsGeneralBlock(1) && !settings.arithmetic().batchesSpans();
            SelfTestCase test =
                    SelfTestCase.ofScorer(model, settings.precision()).withArithmetic(settings.arithmetic());
            KernelLibrary gpu = TestedKernels.open(
                            cpu, onlyStock ? TrainSpec.Kernels.STOCK : settings.kernels(), test, null)
                    .library();
            if (onlyStock && settings.kernels() == TrainSpec.Kernels.AUTO) {
                gpu.allowNf4Kernel();
            }
            return gpu;
        }
    }

    /** A digest of the model and of this device's fingerprint. */
    public Digest128 identity() {
        return identity.digest();
    }

    /** Runs one forward pass per pair, as training does, so that the initial policy gives bit-identical values. */
    @Override
    public double[] score(int[] rows, int count) {
        return device.call("score rows", () -> {
            int rowLength = rows.length / count;
            double[] sequenceLogProbs = new double[count];
            for (int row = 0; row < count; row += 2) {
                MicroBatch pair =
                        MicroBatch.ofRows(Arrays.copyOfRange(rows, row * rowLength, (row + 2) * rowLength), 2);
                TokenObjective.TokenScores logProbs = decoder.tokenScores(pair.withGroupSize(2), weights, () -> false);
                sequenceLogProbs[row] = logProbs.sum(0);
                sequenceLogProbs[row + 1] = logProbs.sum(1);
            }
            return sequenceLogProbs;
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

package org.steelworks.eval.inference;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.checkpoint.huggingface.Nf4Source;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.generate.WindowDecoder;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.EvaluationKernels;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.Nf4Loader;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * The libtorch backend, used for GPUs, bf16-mixed, Steel-LLM's variants and CPUs without FMA.
 *
 * @param quantizedBase the weights below an adapter that is not merged
 * @param withinWindow decodes the short sequences of a model that needs the general block only beyond its window
 */
record TorchBackend(
        Digest128 digest,
        KernelLibrary library,
        SteelDecoder network,
        Optional<SteelDecoder> withinWindow,
        DeviceVectors deviceWeights,
        Optional<DeviceVectors> quantizedBase)
        implements Backend {
    static TorchBackend open(ParameterTable table, WeightSource source, ModelDevice device) throws IOException {
        KernelLibrary library = KernelLibrary.open(device.placement());
        try {
            DType matrixType = device.precision() == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16;
            if (Nf4Source.within(source).isPresent()) {
                return openQuantized(library, table, source, device, matrixType);
            }
            SteelDecoder network = new SteelDecoder(library, table, device.precision());
            DigestStream digest = new DigestStream();
            DeviceVectors.Reader reader = (vector, out) -> {
                read(table, source, vector, FlatVectors.type(vector, matrixType), out);
                digest.put(out);
            };
            DeviceVectors deviceWeights;
            if (device.placement().sharesHostMemory()) {
                FlatVectors weights = FlatVectors.zeros(table, matrixType);
                for (FlatVector vector : table.vectors()) {
                    reader.read(vector, weights.bytes(vector.ordinal()));
                }
                deviceWeights = network.bind(weights);
            } else {
                deviceWeights = DeviceVectors.upload(library, table, matrixType, reader);
            }
            return new TorchBackend(
                    digest.digest(), library, network, withinWindow(library, network), deviceWeights, Optional.empty());
        } catch (IOException | RuntimeException e) {
            library.close();
            throw e;
        }
    }

    /** Keeps the matrices in 4 bits, and any adapter beside them, as in training. */
    private static TorchBackend openQuantized(
            KernelLibrary library, ParameterTable table, WeightSource source, ModelDevice device, DType matrixType)
            throws IOException {
        WeightSource original = Nf4Source.within(source).orElseThrow().original();
        DigestStream digest = new DigestStream();
        Nf4Loader.Source files = Nf4Loader.Source.of(table, (parameter, first, out) -> {
            ByteBuffer filled = out.duplicate();
            original.read(parameter, first, out);
            digest.put(filled);
        });
        library.allowNf4Kernel();
        DeviceVectors base = Nf4Loader.load(library, table, matrixType, files, original, Nf4Loader.Storage.PRIVATE);
        if (!(source instanceof AdaptedModel adapted)) {
            SteelDecoder network = new SteelDecoder(library, table, device.precision());
            digest.put(StandardCharsets.UTF_8.encode(LoraSpec.BaseFormat.NF4.key()));
            return new TorchBackend(
                    digest.digest(), library, network, withinWindow(library, network), base, Optional.empty());
        }
        adapted.checkBase(digest.digest());
        FlatVectors adapter = FlatVectors.zeros(
                ParameterTable.of(table.spec().withLora(adapted.adapter().spec())));
        adapter.table().parameters().forEach(each -> adapted.adapter().read(each, 0, adapter.bytes(each)));
        SteelDecoder network = new SteelDecoder(library, adapter.table(), device.precision());
        DeviceVectors weights = network.bind(adapter);
        weights.attachToBase(base);
        return new TorchBackend(
                adapted.digest(digest.digest()),
                library,
                network,
                withinWindow(library, network),
                weights,
                Optional.of(base));
    }

    private static Optional<SteelDecoder> withinWindow(KernelLibrary library, SteelDecoder network) {
        return network.decoding()
                .withinWindow()
                .map(plan -> new SteelDecoder(
                        library, network.table(), plan.precision(), Arithmetic.NEWEST, plan.positions()));
    }

    private static void read(ParameterTable table, WeightSource source, FlatVector vector, DType type, ByteBuffer out)
            throws IOException {
        for (ParameterPiece piece : table.pieces()) {
            if (piece.vector() != vector.ordinal()) {
                continue;
            }
            ByteBuffer range = out.slice(
                            Math.toIntExact(piece.offset() * type.bytes()),
                            Math.toIntExact(piece.length() * type.bytes()))
                    .order(out.order());
            if (type == DType.BF16) {
                source.readBf16(piece.parameter(), piece.first(), range);
            } else {
                source.read(piece.parameter(), piece.first(), range);
            }
        }
    }

    @Override
    public Decoder<?> decoder(long prefixCacheBytes) {
        if (withinWindow.isEmpty()) {
            return new TorchDecoder(network, deviceWeights, prefixCacheBytes);
        }
        return new WindowDecoder(
                new TorchDecoder(withinWindow.get(), deviceWeights, prefixCacheBytes / 2),
                new TorchDecoder(network, deviceWeights, prefixCacheBytes / 2));
    }

    @Override
    public MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled) {
        return network.loss(
                MicroBatch.ofBlocks(block, 1, block.length - 1),
                deviceWeights,
                CausalLmLoss.plain(ignoreIndex),
                cancelled);
    }

    @Override
    public List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled) {
        Decoder<?> decoder = decoder(0);
        List<Likelihood> results = new ArrayList<>();
        for (Continuation continuation : continuations) {
            int[] ids = continuation.ids();
            Decoder.PrefillResult prefilled = decoder.prefillAll(continuation.input(), 1, cancelled);
            double sum = 0;
            boolean greedy = true;
            for (int i = continuation.firstScoredIndex(); i < ids.length - 1; i++) {
                TopLogProbs score = prefilled.promptLogProbs().get(i - 1);
                sum += score.logProb();
                greedy &= score.ids()[0] == ids[i];
            }
            results.add(new Likelihood(sum, greedy, 0).append(prefilled.logits(), ids[ids.length - 1]));
        }
        return results;
    }

    @Override
    public Map<String, String> deviceProperties() {
        return EvaluationKernels.fingerprint(library, network.table().spec());
    }

    @Override
    public void close() {
        deviceWeights.close();
        quantizedBase.ifPresent(DeviceVectors::close);
        withinWindow.ifPresent(SteelDecoder::close);
        network.close();
        library.close();
    }
}

package org.steelworks.eval.inference;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.eval.score.Likelihood;
import org.steelworks.gpu.generate.Decoder;
import org.steelworks.gpu.generate.TopLogProbs;
import org.steelworks.gpu.generate.TorchDecoder;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.EvaluationKernels;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;

/** libtorch: for GPUs, bf16-mixed, Steel-LLM's variants and CPUs without FMA. */
record TorchBackend(FlatVectors weights, KernelLibrary library, SteelDecoder network, DeviceVectors views)
        implements Backend {
    static TorchBackend open(ParameterTable table, WeightSource source, ModelDevice on) throws IOException {
        KernelLibrary library = KernelLibrary.open(on.placement());
        try {
            FlatVectors read = FlatVectors.zeros(table);
            for (ParameterPiece piece : table.pieces()) {
                source.read(piece.parameter(), piece.first(), read.bytes(piece));
            }
            FlatVectors weights = on.precision() == TrainSpec.Precision.FP32 ? read : read.narrowed();
            SteelDecoder network = new SteelDecoder(library, table, on.precision());
            return new TorchBackend(weights, library, network, network.bind(weights));
        } catch (IOException | RuntimeException e) {
            library.close();
            throw e;
        }
    }

    @Override
    public Decoder<?> decoder(long remembered) {
        return new TorchDecoder(network, views, remembered);
    }

    @Override
    public MicroBatchLoss loss(int[] block, int ignoreIndex, BooleanSupplier cancelled) {
        return network.loss(
                MicroBatch.ofBlocks(block, 1, block.length - 1), views, CausalLmLoss.plain(ignoreIndex), cancelled);
    }

    @Override
    public List<Likelihood> likelihoods(List<Continuation> continuations, BooleanSupplier cancelled) {
        Decoder<?> decoder = decoder(0);
        List<Likelihood> all = new ArrayList<>();
        for (Continuation text : continuations) {
            int[] ids = text.ids();
            Decoder.Prefilled read = decoder.read(text.input(), 1, cancelled);
            double sum = 0;
            boolean greedy = true;
            for (int i = text.first(); i < ids.length - 1; i++) {
                TopLogProbs score = read.scores().get(i - 1);
                sum += score.logProb();
                greedy &= score.ids()[0] == ids[i];
            }
            all.add(new Likelihood(sum, greedy, 0).then(read.logits(), ids[ids.length - 1]));
        }
        return all;
    }

    @Override
    public Map<String, String> facts() {
        return EvaluationKernels.fingerprint(library, network.table().spec());
    }

    @Override
    public Digest128 digest() {
        DigestStream stream = new DigestStream();
        weights.buffers().forEach(stream::put);
        return stream.digest();
    }

    @Override
    public void close() {
        views.close();
        network.close();
        library.close();
    }
}

package org.steelworks.gpu.model;

import java.util.ArrayDeque;
import java.util.Deque;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.objective.TokenObjective;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Runs the forward and backward pass of one micro-batch. It owns the tensors that it creates, but not the weights and
 * gradient buffers passed to it.
 */
final class TrainingPass implements AutoCloseable {
    /** A layer's saved state for backward: only the input under activation checkpointing, otherwise all activations. */
    private record SavedLayer(DeviceTensor input, Layer.SavedActivations activations) {}

    private final Network network;
    private final TensorScope scope = new TensorScope();
    private final Deque<SavedLayer> savedLayers = new ArrayDeque<>();
    private final int recomputeLayers;
    private final GradientTarget gradientTarget;
    private final Cancellation cancellation;
    private final DeviceVectors weights;

    TrainingPass(
            Network network,
            DeviceVectors weights,
            GradientTarget gradientTarget,
            int recomputeLayers,
            Cancellation cancellation) {
        this.network = network;
        this.recomputeLayers = recomputeLayers;
        this.gradientTarget = gradientTarget;
        this.cancellation = cancellation;
        this.weights = weights;
    }

    /** Runs the head's forward and backward pass on the last layer's output. */
    private interface HeadStep<L> {
        HeadResult<L> apply(DeviceTensor h, DeviceTensor targets);
    }

    /** Loss of a pass, and the gradient of the head's input. */
    private record HeadResult<L>(L loss, DeviceTensor gradient) {}

    MicroBatchLoss run(MicroBatch batch, CausalLmLoss loss, SectionListener listener) {
        long targets = batch.validateAndCountTargets(network.spec.vocabSize(), loss.ignoreIndex());
        Network.PreparedBatch prepared =
                network.prepareForLoss(batch, loss, targets, network.skipsMaskedLogits(), scope);
        return run(prepared.batch(), prepared.positionInfo(), listener, (h, targetIds) -> {
            Head.Pass pass = new Head.Pass(weights, h, targetIds, loss, cancellation);
            double tokenGradientScale = loss.tokenGradientScale(targets, gradientTarget.scale());
            Head.Result result = network.head.forwardBackward(
                    pass,
                    prepared.targetTokens(),
                    tokenGradientScale,
                    gradientTarget.gradBuffers(),
                    gradientTarget.accumulate());
            double value = loss.value(result.lossSum(), targets);
            return new HeadResult<>(new MicroBatchLoss(value, result.lossSum(), targets), result.gradient());
        });
    }

    /** Runs the pass with the summed loss of distillation. */
    Divergence.Sums run(Divergence divergence, SectionListener listener) {
        Network.PreparedBatch prepared = divergence.prepare(network, scope);
        return run(prepared.batch(), prepared.positionInfo(), listener, (h, targetIds) -> {
            try (TensorScope head = new TensorScope()) {
                DeviceTensor gradient = network.head.backward(
                        new Head.Pass(weights, h, targetIds, divergence.loss(), cancellation),
                        prepared.targetTokens(),
                        divergence.chunkLoss(network.head, gradientTarget.scale(), head),
                        gradientTarget.gradBuffers(),
                        gradientTarget.accumulate());
                return new HeadResult<>(divergence.sums(), gradient);
            }
        });
    }

    /** Runs the pass with a {@link TokenObjective}. */
    MicroBatchLoss run(MicroBatch batch, TokenObjective objective, SectionListener listener) {
        Network.PreparedBatch prepared = network.prepareBatch(batch, scope);
        return run(prepared.batch(), prepared.positionInfo(), listener, (h, targetIds) -> {
            Head.Pass pass =
                    new Head.Pass(weights, h, targetIds, CausalLmLoss.plain(MicroBatch.IGNORE_INDEX), cancellation);
            Head.ObjectiveResult result = prepared.targetTokens() == null
                    ? network.head.objectiveForwardBackward(
                            pass,
                            batch,
                            objective,
                            gradientTarget.scale(),
                            gradientTarget.gradBuffers(),
                            gradientTarget.accumulate())
                    : network.head.objectiveForwardBackwardOnTargets(
                            pass,
                            prepared.targetTokens(),
                            objective,
                            gradientTarget.scale(),
                            gradientTarget.gradBuffers(),
                            gradientTarget.accumulate());
            TokenObjective.LossGradients objectiveResult = result.loss();
            return new HeadResult<>(
                    new MicroBatchLoss(
                            objectiveResult.loss(),
                            objectiveResult.loss(),
                            objectiveResult.count(),
                            objectiveResult.metrics()),
                    result.gradient());
        });
    }

    private <L> L run(MicroBatch batch, Layer.Positions given, SectionListener listener, HeadStep<L> headStep) {
        DeviceTensor ids = network.ids(batch, scope);
        loadSection(0, listener);
        DeviceTensor embedded = network.embed(ids, weights, scope);
        Layer.Positions positions = network.begin(given, ids, embedded, weights, scope);
        DeviceTensor h = forward(embedded, positions, listener);
        loadSection(network.spec.layers() + 1, listener);
        HeadResult<L> headResult = headStep.apply(h, network.targets(batch, scope));
        DeviceTensor gradient = scope.own(headResult.gradient());
        h.close();
        listener.onGradient(network.spec.layers() + 1);
        gradient = backward(gradient, positions, listener);
        cancellation.check("gradient of the embedding");
        if (network.firstTrainedSection() == 0) {
            network.carriedBackward(positions, ids, gradient, weights, gradientTarget);
            boolean tiedEmbeddings = network.spec.tied();
            network.embedBackward(
                    ids, gradient, gradientTarget.gradBuffers(), gradientTarget.accumulate() || tiedEmbeddings);
        }
        listener.onGradient(0);
        return headResult.loss();
    }

    private DeviceTensor forward(DeviceTensor embedded, Layer.Positions positions, SectionListener listener) {
        DeviceTensor h = embedded;
        for (int section = 1; section <= network.spec.layers(); section++) {
            cancellation.check("layer " + (section - 1));
            loadSection(section, listener);
            if (section < network.firstTrainedSection()) {
                try (DeviceTensor input = h) {
                    h = scope.own(network.layer(weights, positions).forwardNoGrad(weights, section, input, positions));
                }
            } else if (section <= recomputeLayers) {
                savedLayers.push(new SavedLayer(h, null));
                h = scope.own(network.layer(weights, positions).forwardNoGrad(weights, section, h, positions));
            } else {
                Layer.SavedActivations activations =
                        network.layer(weights, positions).forwardWithGrad(weights, section, h, positions);
                savedLayers.push(new SavedLayer(null, activations));
                h = scope.own(activations.out());
            }
        }
        return h;
    }

    /** Waits for a section's weights and loads them before their first use. */
    private void loadSection(int section, SectionListener listener) {
        listener.beforeForward(section);
        weights.load(section);
    }

    private DeviceTensor backward(DeviceTensor headGradient, Layer.Positions positions, SectionListener listener) {
        DeviceTensor gradient = headGradient;
        for (int section = network.spec.layers(); section >= 1; section--) {
            cancellation.check("gradient of layer " + (section - 1));
            if (section < network.firstTrainedSection()) {
                listener.onGradient(section);
                continue;
            }
            SavedLayer layer = savedLayers.pop();
            Layer.SavedActivations activations = layer.activations != null
                    ? layer.activations
                    : network.layer(weights, positions).forwardWithGrad(weights, section, layer.input, positions);
            try (activations) {
                if (layer.activations == null) {
                    activations.out().close();
                }
                DeviceTensor next = scope.own(
                        activations.backward(gradient, gradientTarget.gradBuffers(), gradientTarget.accumulate()));
                gradient.close();
                gradient = next;
            }
            listener.onGradient(section);
        }
        return gradient;
    }

    @Override
    public void close() {
        for (SavedLayer layer : savedLayers) {
            if (layer.activations != null) {
                layer.activations.close();
            }
        }
        scope.close();
    }
}

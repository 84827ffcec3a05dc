package org.steelworks.core.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Derives shallow models that stand for a model's layers in measurements and tests. The first layers alone would not,
 * because they may lack a type. Pure.
 */
public final class LayerSamples {
    private static final int MAX_WIDTH_STEP = 64;

    private LayerSamples() {}

    /** Returns the number of layers of each type that the model has. */
    public static Map<LayerType, Integer> counts(ModelSpec model) {
        Map<LayerType, Integer> counts = new EnumMap<>(LayerType.class);
        for (int layer = 0; layer < model.layers(); layer++) {
            counts.merge(model.layerType(layer), 1, Integer::sum);
        }
        return counts;
    }

    public static LayerType commonestType(ModelSpec model) {
        return Collections.max(counts(model).entrySet(), Map.Entry.comparingByValue())
                .getKey();
    }

    /** Returns the mean over all layers of a value that depends on the type. It is computed once for each type. */
    public static double mean(ModelSpec model, ToDoubleFunction<LayerType> value) {
        double mean = 0;
        for (Map.Entry<LayerType, Integer> count : counts(model).entrySet()) {
            mean += (double) count.getValue() / model.layers() * value.applyAsDouble(count.getKey());
        }
        return mean;
    }

    /**
     * Returns the model with another vocabulary size, and with layers of only one of its types. They are all alike, so
     * that each adds the same cost: they have their own keys, and the mean MLP width of their type.
     */
    public static ModelSpec ofType(ModelSpec model, LayerType type, int layers, int vocabSize) {
        ModelSpec alike = model.blocks().sharedKeys() == null
                ? model
                : model.toBuilder().feedForward(meanMlp(model, type)).build();
        return withLayers(alike.withSize(layers, vocabSize), Collections.nCopies(layers, type), 0);
    }

    /** The width stays as well aligned as the model's, because products of other widths are slower. */
    private static FeedForwardSpec meanMlp(ModelSpec model, LayerType type) {
        FeedForwardSpec mlp = model.feedForward();
        double mean = IntStream.range(0, model.layers())
                .filter(layer -> model.layerType(layer) == type)
                .map(model::innerSizeOf)
                .average()
                .orElse(mlp.innerSize());
        int step = Math.min(MAX_WIDTH_STEP, Integer.lowestOneBit(mlp.innerSize()));
        return FeedForwardSpec.swiGlu((int) Math.round(mean / step) * step, mlp.bias());
    }

    /** Returns the model with one layer of each of its types, and then one reader for each type that has readers. */
    public static ModelSpec oneOfEachType(ModelSpec model) {
        List<LayerType> readers = IntStream.range(0, model.layers())
                .filter(model::readsKeys)
                .mapToObj(model::layerType)
                .distinct()
                .sorted()
                .toList();
        List<LayerType> types = new ArrayList<>(counts(model).keySet());
        types.addAll(readers);
        return withLayers(model.withSize(types.size(), model.vocabSize()), types, readers.size());
    }

    private static ModelSpec withLayers(ModelSpec model, List<LayerType> types, int readers) {
        if (model.blocks().equals(BlockSpec.STANDARD)) {
            return model;
        }
        BlockSpec.SharedKeys shared = model.blocks().sharedKeys();
        BlockSpec.LayerInputs inputs = model.blocks().layerInputs();
        ModelSpec sample = model.toBuilder()
                .blocks(model.blocks().toBuilder()
                        .layerTypes(types)
                        .layersWithoutRope(List.of())
                        .sharedKeys(
                                shared == null || readers == 0
                                        ? null
                                        : new BlockSpec.SharedKeys(readers, shared.widensMlp()))
                        // No token reads the spare rows, which may be far more than a cut vocabulary.
                        .layerInputs(inputs == null ? null : new BlockSpec.LayerInputs(inputs.size(), 0))
                        .paddingRow(Math.min(model.blocks().paddingRow(), model.vocabSize() - 1))
                        .build())
                .build();
        return sample.hasLora() && sample.lora().frozenLayers(sample) > 0 ? withFirstLayerAdapted(sample) : sample;
    }

    /** Keeps the backward pass of a layer without an adapter, which the whole model may need. */
    private static ModelSpec withFirstLayerAdapted(ModelSpec model) {
        LoraSpec lora = model.lora();
        List<String> targets = new ArrayList<>(lora.targets());
        targets.add(Block.mixer(model, 0).output().name());
        return model.withLora(lora.withTargets(targets));
    }
}

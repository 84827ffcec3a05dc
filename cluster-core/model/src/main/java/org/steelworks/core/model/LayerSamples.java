package org.steelworks.core.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import org.steelworks.core.spec.Block;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/**
 * Derives shallow models that stand for a model's layers in measurements and tests. The first layers alone would not,
 * because they may lack a type. Pure.
 */
public final class LayerSamples {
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

    /** Returns the model with another vocabulary size, and with layers of only one of its types. */
    public static ModelSpec ofType(ModelSpec model, LayerType type, int layers, int vocabSize) {
        return withLayers(model.withSize(layers, vocabSize), Collections.nCopies(layers, type));
    }

    /** Returns the model with one layer of each of its types. */
    public static ModelSpec oneOfEachType(ModelSpec model) {
        List<LayerType> types = List.copyOf(counts(model).keySet());
        return withLayers(model.withSize(types.size(), model.vocabSize()), types);
    }

    private static ModelSpec withLayers(ModelSpec model, List<LayerType> types) {
        if (model.blocks().equals(BlockSpec.STANDARD)) {
            return model;
        }
        ModelSpec sample = model.toBuilder()
                .blocks(model.blocks().toBuilder()
                        .layerTypes(types)
                        .layersWithoutRope(List.of())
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

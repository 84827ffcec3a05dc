package org.steelworks.checkpoint.gguf;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.IntStream;
import org.steelworks.core.family.GgufMapping;
import org.steelworks.core.family.GgufMapping.Feature;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;

/**
 * Expresses the order of a model's layer types, and says which programs would mistake it. Older versions of llama.cpp
 * ignore a list of the layers with a window or with linear attention. They read only a period: the size of the groups
 * whose last layer has full attention. Pure.
 */
record GgufLayers(ModelSpec spec, GgufMapping mapping) {

    /** The version that {@code .ci/llama-cpp} installs. */
    private static final String OLDER = "b9222";

    private static final String OLLAMA = "Ollama 0.24";
    private static final String NEEDS_NEWER = "warning: the file needs a recent llama.cpp, such as b11549, because ";

    void writeMetadata(GgufHeader header) {
        String name = mapping.architecture();
        if (hasWindows()) {
            header.putUint32(
                    name + ".attention.sliding_window", spec.attention().window());
            String key = name + ".attention.sliding_window_pattern";
            OptionalInt period = period(LayerType.SLIDING_ATTENTION);
            if (hasUnusualWindows() && period.isPresent()) {
                header.putUint32(key, period.getAsInt());
            } else {
                header.putBooleans(key, layersOf(LayerType.SLIDING_ATTENTION));
            }
        }
        if (spec.hasLayer(LayerType.LINEAR_ATTENTION)) {
            header.putBooleans(name + ".attention.recurrent_layers", layersOf(LayerType.LINEAR_ATTENTION));
            header.putUint32(name + ".full_attention_interval", firstGroup(LayerType.LINEAR_ATTENTION));
        }
    }

    /** Returns a warning if a program would refuse the file, or compute another model. */
    Optional<String> warning() {
        String both = "llama.cpp " + OLDER + " and " + OLLAMA;
        if (mapping.has(Feature.RECENT)) {
            return Optional.of(NEEDS_NEWER + both + " lack the architecture " + mapping.architecture()
                    + " and cannot load its layers");
        }
        if (spec.hasLayer(LayerType.LINEAR_ATTENTION)
                && period(LayerType.LINEAR_ATTENTION).isEmpty()) {
            return Optional.of(irregular(LayerType.LINEAR_ATTENTION) + both + " cannot load it");
        }
        if (hasWindows() && !spec.hasLayer(LayerType.FULL_ATTENTION)) {
            return Optional.of("warning: llama.cpp " + OLDER
                    + " aborts on this file, because all its layers have a window: keep a layer with full attention");
        }
        if (!hasUnusualWindows()) {
            return Optional.empty();
        }
        String mistake = " full attention to one layer in " + mapping.windowPeriod();
        return Optional.of(
                period(LayerType.SLIDING_ATTENTION).isEmpty()
                        ? irregular(LayerType.SLIDING_ATTENTION) + both + " give" + mistake
                                + ", and compute another model without an error"
                        : "warning: " + OLLAMA + " always gives" + mistake
                                + ", and computes another model without an error; llama-server runs the file correctly");
    }

    private String irregular(LayerType usual) {
        List<Integer> full = IntStream.range(0, spec.layers())
                .filter(layer -> spec.layerType(layer) != usual)
                .boxed()
                .toList();
        return NEEDS_NEWER + "its layers with full attention, " + full + " of " + spec.layers()
                + ", do not each end a group of one size; ";
    }

    private boolean hasWindows() {
        return mapping.has(Feature.WINDOWS) && spec.hasLayer(LayerType.SLIDING_ATTENTION);
    }

    private boolean hasUnusualWindows() {
        return hasWindows()
                && mapping.windowPeriod() > 0
                && !repeats(LayerType.SLIDING_ATTENTION, mapping.windowPeriod());
    }

    private OptionalInt period(LayerType usual) {
        int size = firstGroup(usual);
        return repeats(usual, size) ? OptionalInt.of(size) : OptionalInt.empty();
    }

    /** If all layers have the usual type, the group ends after the model does. */
    private int firstGroup(LayerType usual) {
        int last = layersOf(usual).indexOf(false);
        return (last < 0 ? spec.layers() : last) + 1;
    }

    private boolean repeats(LayerType usual, int period) {
        return IntStream.range(0, spec.layers())
                .allMatch(layer -> (spec.layerType(layer) == usual) == ((layer + 1) % period != 0));
    }

    /** For each layer, whether it has this type. */
    List<Boolean> layersOf(LayerType type) {
        return IntStream.range(0, spec.layers())
                .mapToObj(layer -> spec.layerType(layer) == type)
                .toList();
    }
}

package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/** The decoder layers that a pruned model keeps. Each keeps its type, its window, its RoPE, its own input and the keys that it reads. Immutable. */
public final class LayerSelection {
    private static final Pattern RANGE = Pattern.compile("([0-9]{1,9})(?:-([0-9]{1,9}))?");

    private record Range(int first, int last) {}

    private final List<Range> ranges;

    private LayerSelection(List<Range> ranges) {
        this.ranges = List.copyOf(ranges);
    }

    /**
     * Parses ascending numbers and inclusive ranges, such as {@code 0-9,15,20-29}.
     *
     * @throws IllegalArgumentException with the reason and a remedy
     */
    public static LayerSelection parse(String text) {
        List<Range> ranges = new ArrayList<>();
        int previous = -1;
        for (String item : text.split(",", -1)) {
            Matcher range = RANGE.matcher(item.strip());
            if (!range.matches()) {
                throw new IllegalArgumentException(
                        "write layer numbers and ranges with commas between them, such as 0-9,15,20-29");
            }
            int first = Integer.parseInt(range.group(1));
            int last = range.group(2) == null ? first : Integer.parseInt(range.group(2));
            if (first <= previous || last < first) {
                throw new IllegalArgumentException(
                        item.strip() + " is out of order: name each layer once, in ascending order");
            }
            ranges.add(new Range(first, last));
            previous = last;
        }
        return new LayerSelection(ranges);
    }

    /**
     * Returns the pruned model's architecture.
     *
     * @throws IllegalArgumentException if the model lacks one of the layers, or they cannot be a model
     */
    public ModelSpec apply(ModelSpec model) {
        List<Integer> kept = layersOf(model);
        BlockSpec blocks = model.blocks();
        ModelSpec pruned = model.toBuilder()
                .layers(kept.size())
                .blocks(blocks.toBuilder()
                        .layerTypes(
                                blocks.layerTypes().isEmpty()
                                        ? List.of()
                                        : kept.stream().map(model::layerType).toList())
                        .layersWithoutRope(IntStream.range(0, kept.size())
                                .filter(layer -> blocks.layersWithoutRope().contains(kept.get(layer)))
                                .boxed()
                                .toList())
                        .sharedKeys(sharedKeys(model, kept))
                        .build())
                .build();
        // Reading the configuration back drops settings that only the removed layers used, such as a window.
        ModelSpec loaded = ModelFamilies.read(ModelFamilies.of(pruned).write(pruned));
        int last = kept.size() - 1;
        if (loaded.layerType(last) != pruned.layerType(last)) {
            String needed = loaded.layerType(last).key();
            throw new IllegalArgumentException("--layers " + this + ": layer " + kept.get(last) + " has "
                    + pruned.layerType(last).key() + ", and transformers gives the last layer of " + model.family()
                    + " " + needed + ": end with a layer that has " + needed);
        }
        return loaded.withTokenIdsOf(model);
    }

    /** Null if no reader remains. */
    private BlockSpec.@Nullable SharedKeys sharedKeys(ModelSpec model, List<Integer> kept) {
        List<Integer> readers = kept.stream().filter(model::readsKeys).toList();
        for (int reader : readers) {
            int source = model.keySource(reader);
            if (!kept.contains(source)) {
                throw new IllegalArgumentException("--layers " + this + ": layer " + reader
                        + " reads the keys and values of layer " + source + ": keep layer " + source
                        + ", or remove all layers that read it");
            }
        }
        return readers.isEmpty()
                ? null
                : new BlockSpec.SharedKeys(
                        readers.size(),
                        Objects.requireNonNull(model.blocks().sharedKeys()).widensMlp());
    }

    /** Returns the weights of {@link #apply(ModelSpec)}, given those of the whole model. */
    public WeightSource apply(ModelSpec model, WeightSource weights) {
        List<Integer> kept = layersOf(model);
        Map<String, Parameter> sources = new HashMap<>();
        ParameterTable table = ParameterTable.of(model);
        List<FlatVector> vectors = table.vectors();
        for (Parameter parameter : table.parameters()) {
            int layer = vectors.get(parameter.vector()).section() - 1;
            if (layer < 0 || layer == model.layers()) {
                sources.put(parameter.name(), parameter);
            } else if (kept.contains(layer)) {
                String inLayer =
                        parameter.name().substring(LoraSpec.module(layer, "").length());
                sources.put(LoraSpec.module(kept.indexOf(layer), inLayer), parameter);
            }
        }
        return new Renumbered(weights, sources, kept);
    }

    /** @param sources the parameters of the whole model, by their names in the pruned one */
    private record Renumbered(WeightSource weights, Map<String, Parameter> sources, List<Integer> kept)
            implements WeightSource {
        @Override
        public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
            if (parameter.name().equals(ParameterTable.CONTEXT_PROJECTION)) {
                readSlices(sourceOf(parameter), parameter.length() / kept.size(), first, out);
            } else {
                weights.read(sourceOf(parameter), first, out);
            }
        }

        /** Reads the kept ones of a parameter's slices, of which it has one for each layer. */
        private void readSlices(Parameter source, long slice, long first, ByteBuffer out) throws IOException {
            for (long next = first; out.hasRemaining(); ) {
                int count = (int) Math.min(slice - next % slice, out.remaining() / Float.BYTES);
                ByteBuffer part = out.slice(out.position(), count * Float.BYTES).order(ByteOrder.LITTLE_ENDIAN);
                weights.read(source, kept.get((int) (next / slice)) * slice + next % slice, part);
                out.position(out.position() + count * Float.BYTES);
                next += count;
            }
        }

        @Override
        public Optional<MergedAdapter> mergedAdapter(Parameter matrix) throws IOException {
            return weights.mergedAdapter(sourceOf(matrix));
        }

        private Parameter sourceOf(Parameter parameter) {
            return Objects.requireNonNull(sources.get(parameter.name()), parameter.name());
        }
    }

    /** The numbers of the model's layers that remain, in order. */
    public List<Integer> layersOf(ModelSpec model) {
        int last = ranges.get(ranges.size() - 1).last();
        if (last >= model.layers()) {
            throw new IllegalArgumentException("--layers " + this + ": the model has " + model.layers()
                    + " layers and no layer " + last + ": choose from 0-" + (model.layers() - 1));
        }
        return ranges.stream()
                .flatMap(range ->
                        IntStream.rangeClosed(range.first(), range.last()).boxed())
                .toList();
    }

    @Override
    public String toString() {
        return ranges.stream()
                .map(range -> range.first() + (range.last() == range.first() ? "" : "-" + range.last()))
                .collect(Collectors.joining(","));
    }
}

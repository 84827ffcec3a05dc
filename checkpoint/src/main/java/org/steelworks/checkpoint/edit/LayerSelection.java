package org.steelworks.checkpoint.edit;

import java.io.IOException;
import java.nio.ByteBuffer;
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
import org.steelworks.checkpoint.huggingface.WeightSource;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.model.FlatVector;
import org.steelworks.core.model.MergedAdapter;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.BlockSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;

/** The decoder layers that a pruned model keeps. Each keeps its type, its window and its RoPE. Immutable. */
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
     * @throws IllegalArgumentException if the model lacks one of the layers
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
                        .build())
                .build();
        // Reading the configuration back drops settings that only the removed layers used, such as a window.
        return ModelFamilies.read(ModelFamilies.of(pruned).write(pruned)).withTokenIdsOf(model);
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
        return new Renumbered(weights, sources);
    }

    /** @param sources the parameters of the whole model, by their names in the pruned one */
    private record Renumbered(WeightSource weights, Map<String, Parameter> sources) implements WeightSource {
        @Override
        public void read(Parameter parameter, long first, ByteBuffer out) throws IOException {
            weights.read(sourceOf(parameter), first, out);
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

package org.steelworks.core.spec;

import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;

/**
 * A LoRA configuration with PEFT's semantics: each target computes {@code x (W + alpha / rank * B A)^T}, and only A and
 * B are trained.
 *
 * @param targets the target modules. Each matches the linear layers whose full name equals it or has it as a
 *     dot-separated suffix
 * @param base how the frozen matrices are stored
 */
public record LoraSpec(int rank, double alpha, List<String> targets, BaseFormat base) {
    /** The values of {@code lora.base}. */
    public enum BaseFormat implements Keyed {
        UNQUANTIZED,
        /** Four bits for each weight of the layers' linear modules, as in QLoRA. */
        NF4;

        /**
         * Parses the format that a file records.
         *
         * @param key null if it records none
         * @throws IllegalArgumentException if this version does not know the format
         */
        public static BaseFormat parse(String key) {
            return key == null
                    ? UNQUANTIZED
                    : Keyed.find(BaseFormat.class, key)
                            .orElseThrow(
                                    () -> new IllegalArgumentException(
                                            "the adapter's base has a format that this version does not know: use a newer version"));
        }
    }

    public LoraSpec {
        ModelSpec.requirePositive("lora.rank", rank);
        targets = targets.stream().distinct().sorted().toList();
        base = Objects.requireNonNullElse(base, BaseFormat.UNQUANTIZED);
    }

    /** Creates a configuration whose base is not quantized. */
    public LoraSpec(int rank, double alpha, List<String> targets) {
        this(rank, alpha, targets, BaseFormat.UNQUANTIZED);
    }

    public LoraSpec withTargets(List<String> others) {
        return new LoraSpec(rank, alpha, others, base);
    }

    public LoraSpec withBase(BaseFormat format) {
        return new LoraSpec(rank, alpha, targets, format);
    }

    /** Creates a configuration that targets all supported linear layers. */
    public static LoraSpec allLinear(ModelSpec model, int rank, double alpha) {
        return new LoraSpec(rank, alpha, supportedModules(model, 0, model.layers())).inEveryLayer();
    }

    /**
     * Returns the full names of the linear modules that support LoRA in the layers {@code [first, end)}, in the order
     * of their blocks. Steel-LLM's MoE and SENet feed-forward layers do not support it.
     */
    public static List<String> supportedModules(ModelSpec model, int first, int end) {
        return IntStream.range(first, end)
                .boxed()
                .flatMap(layer -> Block.of(model, layer).stream()
                        .flatMap(block -> block.linears().stream())
                        .map(linear -> module(layer, linear.name())))
                .toList();
    }

    /** The full name of a module or parameter in a decoder layer. */
    public static String module(int layer, String name) {
        return "model.layers." + layer + "." + name;
    }

    /** Whether a target selects the layer with this full name. */
    public static boolean matches(String target, String module) {
        int start = module.length() - target.length();
        return module.endsWith(target) && (start == 0 || module.charAt(start - 1) == '.');
    }

    /** Whether the layer with this full name has an adapter. */
    public boolean adapts(String module) {
        return targets.stream().anyMatch(target -> matches(target, module));
    }

    /** Returns the number of decoder layers below the lowest adapted one. They need no backward pass. */
    public int frozenLayers(ModelSpec model) {
        return (int) IntStream.range(0, model.layers())
                .takeWhile(layer ->
                        supportedModules(model, layer, layer + 1).stream().noneMatch(this::adapts))
                .count();
    }

    /** The factor of {@code B A}. */
    public double scale() {
        return alpha / rank;
    }

    /**
     * Returns a spec that targets the same projections in every decoder layer, so that it fits a model of any depth.
     */
    public LoraSpec inEveryLayer() {
        return withTargets(targets.stream()
                .map(target -> target.substring(target.lastIndexOf('.') + 1))
                .toList());
    }
}

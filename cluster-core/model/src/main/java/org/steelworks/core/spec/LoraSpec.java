package org.steelworks.core.spec;

import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A LoRA configuration with PEFT's semantics: each target computes {@code x (W + alpha / rank * B A)^T}, and only A and
 * B are trained.
 *
 * @param targets the target modules. Each matches the linear layers whose full name equals it or has it as a
 *     dot-separated suffix
 */
public record LoraSpec(int rank, double alpha, List<String> targets) {
    /** The linear layers of attention, by their names inside a decoder layer. */
    public static final List<String> ATTENTION_MODULES =
            List.of("self_attn.q_proj", "self_attn.k_proj", "self_attn.v_proj", "self_attn.o_proj");

    private static final List<String> ALL_MODULES = Stream.concat(
                    ATTENTION_MODULES.stream(), Stream.of("mlp.gate_proj", "mlp.up_proj", "mlp.down_proj"))
            .toList();

    public LoraSpec {
        ModelSpec.requirePositive("lora.rank", rank);
        targets = targets.stream().distinct().sorted().toList();
    }

    /** Creates a configuration that targets all supported linear layers. */
    public static LoraSpec allLinear(ModelSpec model, int rank, double alpha) {
        return new LoraSpec(rank, alpha, supportedModules(model)).inEveryLayer();
    }

    /**
     * Returns the linear modules of a decoder layer that support LoRA. Steel-LLM's MoE and SENet feed-forward layers do
     * not.
     */
    public static List<String> supportedModules(ModelSpec model) {
        return model.feedForward().isSwiGlu() ? ALL_MODULES : ATTENTION_MODULES;
    }

    /** The full name of a linear layer in a decoder layer. */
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
    public int frozenLayers(int layers) {
        return (int) IntStream.range(0, layers)
                .takeWhile(layer -> ALL_MODULES.stream().noneMatch(name -> adapts(module(layer, name))))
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
        return new LoraSpec(
                rank,
                alpha,
                targets.stream()
                        .map(target -> target.substring(target.lastIndexOf('.') + 1))
                        .toList());
    }
}

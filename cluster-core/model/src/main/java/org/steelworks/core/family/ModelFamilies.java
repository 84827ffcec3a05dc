package org.steelworks.core.family;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.ModelSpec;

/** The registry of supported model families. Looks up the family of a model spec or a {@code config.json}. */
public final class ModelFamilies {
    private static final ModelFamily STEEL = new SteelFamily();
    private static final List<ModelFamily> ALL = List.of(
            new LlamaFamily(),
            new MistralFamily(),
            new Qwen2Family(),
            new Qwen3Family(),
            STEEL,
            new Qwen35Family(),
            new Gemma3Family(),
            new Gemma4Family(),
            new Olmo2Family(),
            new Olmo3Family(),
            new Exaone4Family(),
            new Phi3Family(),
            new Ministral3Family(),
            new GraniteFamily(),
            new GraniteHybridFamily(),
            new SmolLm3Family(),
            new Lfm2Family(),
            new Lfm3Family());

    private ModelFamilies() {}

    /** The family that writes and exports a model. */
    public static ModelFamily of(ModelSpec spec) {
        return spec.feedForward().isSwiGlu()
                ? withType(spec.family())
                        .orElseThrow(() -> new IllegalArgumentException("there is no model family " + spec.family()))
                : STEEL;
    }

    /**
     * Reads a configuration. Of a {@link WrapperFamily}, it reads the text model.
     *
     * @throws IllegalArgumentException naming the key, its value and what is supported
     */
    public static ModelSpec read(ObjectNode config) {
        ConfigKeys keys = textKeys(config);
        ModelSpec model = of(keys).read(keys);
        ModelLimits.check(model);
        return model;
    }

    /** Applies {@link RopeConflictRule} to a configuration that {@link #read} accepts. */
    public static Optional<String> ropeConflict(ObjectNode config) {
        ConfigKeys keys = textKeys(config);
        return RopeConflictRule.check(of(keys), keys);
    }

    private static ConfigKeys textKeys(ObjectNode config) {
        ConfigKeys outer = new ConfigKeys(config);
        return WrapperFamily.of(config)
                .map(wrapper -> outer.with(WrapperFamily.TEXT, wrapper.textConfig(outer))
                        .nested(WrapperFamily.TEXT))
                .orElse(outer);
    }

    private static ModelFamily of(ConfigKeys keys) {
        String architecture = keys.get("architectures").path(0).asText("");
        if (SteelFamily.hasSteelKeys(keys) || architecture.equals(STEEL.architecture())) {
            return STEEL;
        }
        String supported = "the supported types are "
                + ALL.stream().map(ModelFamily::modelType).collect(Collectors.joining(", "))
                + ", and the wrappers " + String.join(", ", Keyed.keys(WrapperFamily.class));
        keys.require("model_type", supported + "; a Steel-LLM variant may give FFN_type instead");
        String type = keys.text("model_type", "");
        ModelFamily family = withType(type)
                .orElseThrow(() -> keys.invalid(
                        "model_type",
                        Unsupported.reason(type).map(reason -> reason + "; ").orElse("") + supported));
        // Early Llama files spell the class LLaMAForCausalLM.
        if (!architecture.isEmpty() && !architecture.equalsIgnoreCase(family.architecture())) {
            throw keys.invalid(
                    "architectures",
                    "the supported class of model_type " + family.modelType() + " is " + family.architecture());
        }
        return family;
    }

    private static Optional<ModelFamily> withType(String modelType) {
        return ALL.stream()
                .filter(family -> family.modelType().equals(modelType))
                .findFirst();
    }
}

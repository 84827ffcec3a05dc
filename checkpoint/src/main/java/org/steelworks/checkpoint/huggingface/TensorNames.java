package org.steelworks.checkpoint.huggingface;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ModuleRole;

/**
 * Maps the names of a parameter table to those in a model's files.
 *
 * @param prefix what the files have in place of {@code model.}
 * @param modules other names that the files have for modules, with a dot on each side
 */
record TensorNames(String prefix, Map<String, String> modules) {
    private static final String MODEL = "model.";
    private static final String EMBEDDING = "embed_tokens.weight";
    private static final String LANGUAGE_MODEL = "language_model.";

    /** The places of a wrapper's text model, in the versions of transformers. */
    private static final Pattern WRAPPED = Pattern.compile("^(model\\.)?(language_model\\.)+(model\\.)?");

    private static final Pattern IN_LAYER = Pattern.compile("model\\.layers\\.(0|[1-9][0-9]{0,8})\\.(.+)");

    private static final List<String> OTHER_PARTS = List.of(
            "mtp.",
            "visual.",
            "vision_tower.",
            "multi_modal_projector.",
            "audio_tower.",
            "embed_vision.",
            "embed_audio.");

    /** A name of the table that belongs to a decoder layer. */
    record InLayer(int layer, String name) {
        static Optional<InLayer> of(ModelSpec spec, String stored) {
            Matcher parts = IN_LAYER.matcher(inTable(spec, stored));
            return parts.matches()
                    ? Optional.of(new InLayer(Integer.parseInt(parts.group(1)), parts.group(2)))
                    : Optional.empty();
        }
    }

    static final TensorNames PLAIN = new TensorNames(MODEL, Map.of());

    /** The names of the modules in a loaded wrapper, which PEFT uses. */
    static final TensorNames IN_WRAPPER = new TensorNames(MODEL + LANGUAGE_MODEL, Map.of());

    /** Returns this layout with the names that the family's published files have for its modules. */
    TensorNames published(ModelSpec spec) {
        return new TensorNames(prefix, ModelFamilies.of(spec).storedModuleNames());
    }

    /** Finds the layout of files with these tensors. */
    static TensorNames of(ModelSpec spec, Set<String> stored) {
        String prefix = stored.stream()
                .filter(name -> name.endsWith(EMBEDDING))
                .map(name -> name.substring(0, name.length() - EMBEDDING.length()))
                .filter(start -> WRAPPED.matcher(start).matches())
                .findFirst()
                .orElse(MODEL);
        return new TensorNames(
                prefix,
                ModelFamilies.of(spec).storedModuleNames().entrySet().stream()
                        .filter(module -> stored.stream().anyMatch(name -> name.contains(module.getValue())))
                        .collect(Collectors.toUnmodifiableMap(Map.Entry::getKey, Map.Entry::getValue)));
    }

    /** Returns the table's name for a name inside a decoder layer, in any layout. */
    static String inTable(ModelSpec spec, String stored) {
        String name = WRAPPED.matcher(stored).replaceFirst(MODEL);
        for (Map.Entry<String, String> module :
                ModelFamilies.of(spec).storedModuleNames().entrySet()) {
            name = name.replace(module.getValue(), module.getKey());
        }
        return name;
    }

    /** The name in the files of a parameter or module of the table. */
    String stored(String tableName) {
        if (!tableName.startsWith(MODEL)) {
            return prefix.startsWith(LANGUAGE_MODEL) ? LANGUAGE_MODEL + tableName : tableName;
        }
        String name = prefix + tableName.substring(MODEL.length());
        for (Map.Entry<String, String> module : modules.entrySet()) {
            name = name.replace(module.getKey(), module.getValue());
        }
        return name;
    }

    /** Whether a tensor belongs to a part beside the text model: images, audio, or the prediction of further tokens. */
    static boolean isBesideTextModel(String stored) {
        String name = stored.startsWith(MODEL) ? stored.substring(MODEL.length()) : stored;
        return OTHER_PARTS.stream().anyMatch(name::startsWith);
    }

    /**
     * Whether a tensor belongs to the keys or values of a layer that reads those of another. The published files have
     * such tensors, and those that transformers saves do not.
     */
    static boolean isUnused(ModelSpec spec, String stored) {
        return InLayer.of(spec, stored)
                .filter(at -> at.layer() < spec.layers() && spec.readsKeys(at.layer()))
                .filter(at -> Stream.of(ModuleRole.KEY, ModuleRole.VALUE, ModuleRole.KEY_NORM)
                        .anyMatch(role -> at.name().startsWith(spec.blocks().name(role) + ".")))
                .isPresent();
    }
}

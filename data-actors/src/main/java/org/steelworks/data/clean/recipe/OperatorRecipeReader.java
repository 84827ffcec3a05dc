package org.steelworks.data.clean.recipe;

import static java.util.Map.entry;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.type.NearestName;
import org.steelworks.core.recipe.yaml.YamlText;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;

/**
 * A strict parser for Data-Juicer recipes. It rejects unknown operators, parameters and keys, values of the wrong type,
 * and duplicate keys with different values. Errors give the line number, and suggest the closest match for an unknown
 * name.
 */
public final class OperatorRecipeReader {
    private static final String PROCESS = "process";
    private static final String TEXT_KEYS = "text_keys";
    private static final List<String> BUNDLED = List.of(
            "steel-text",
            "steel-text-perplexity",
            "steel-text-corrected",
            "steel-code",
            "quickstart-text",
            "quickstart-code");

    /** The digests of the bundled recipes' texts in earlier releases. Add one whenever such a file changes. */
    private static final Map<String, List<String>> RELEASED_DIGESTS =
            Map.of("steel-text-corrected", List.of("bf714fb9cfd9b2778786c33553a8f371"));

    /**
     * Top-level keys of published recipes other than {@code process}. They configure Data-Juicer's paths and execution,
     * so they are validated and then ignored.
     */
    private static final Map<String, ValueKind> SETTINGS = Map.ofEntries(
            entry("project_name", ValueKind.TEXT),
            entry("dataset_path", ValueKind.TEXT),
            entry("export_path", ValueKind.TEXT),
            entry("export_shard_size", ValueKind.WHOLE),
            entry("export_in_parallel", ValueKind.BOOLEAN),
            entry("np", ValueKind.WHOLE),
            entry(TEXT_KEYS, ValueKind.TEXTS),
            entry("suffixes", ValueKind.TEXTS),
            entry("use_cache", ValueKind.BOOLEAN),
            entry("ds_cache_dir", ValueKind.TEXT_OR_NOTHING),
            entry("use_checkpoint", ValueKind.BOOLEAN),
            entry("temp_dir", ValueKind.TEXT_OR_NOTHING),
            entry("open_tracer", ValueKind.BOOLEAN),
            entry("op_list_to_trace", ValueKind.TEXTS),
            entry("trace_num", ValueKind.WHOLE),
            entry("op_fusion", ValueKind.BOOLEAN),
            entry("cache_compress", ValueKind.TEXT_OR_NOTHING),
            entry("save_stats_in_one_file", ValueKind.BOOLEAN));

    private final OperatorRegistry registry;

    public OperatorRecipeReader(OperatorRegistry registry) {
        this.registry = registry;
    }

    /**
     * A parsed recipe file.
     *
     * @param unusedKeys the keys that were validated but have no effect, in file order
     * @param digest the digest of the text and the model files. Work done under another digest is not reused.
     * @param earlierDigests the digests that a bundled recipe had in earlier releases, whose finished results stay valid
     */
    public record RecipeFile(
            OperatorRecipe recipe, List<String> unusedKeys, String digest, List<String> earlierDigests) {
        public RecipeFile {
            unusedKeys = List.copyOf(unusedKeys);
            earlierDigests = List.copyOf(earlierDigests);
        }

        /**
         * Returns a copy without the named operators.
         *
         * @throws OperatorRecipeException if the recipe has no such operator
         */
        public RecipeFile without(List<String> skipped) {
            return without(skipped, Set.of());
        }

        private RecipeFile without(List<String> skipped, Set<String> unavailable) {
            if (skipped.isEmpty()) {
                return this;
            }
            List<String> names =
                    recipe.operators().stream().map(Operator::name).distinct().toList();
            for (String name : skipped) {
                if (!names.contains(name) && !unavailable.contains(name)) {
                    throw new OperatorRecipeException(
                            recipe.name(),
                            0,
                            "cannot skip \"" + name + "\", because the recipe has no such operator; nearest is \""
                                    + NearestName.atAnyDistance(name, names) + "\", all are "
                                    + String.join(", ", names));
                }
            }
            List<Operator> remaining = recipe.operators().stream()
                    .filter(operator -> !skipped.contains(operator.name()))
                    .toList();
            UnaryOperator<String> withSkipped = whole -> RecipeDigest.of(whole + new TreeSet<>(skipped), List.of());
            return new RecipeFile(
                    new OperatorRecipe(recipe.name(), remaining, recipe.models()),
                    unusedKeys,
                    withSkipped.apply(digest),
                    earlierDigests.stream().map(withSkipped).toList());
        }
    }

    /** Names of the recipes that come with the program. */
    public static List<String> bundledNames() {
        return BUNDLED;
    }

    /** Returns the operators of a bundled recipe. See {@link #bundledFile}. */
    public OperatorRecipe bundled(String name) {
        return bundledFile(name).recipe();
    }

    /** @param name one of {@link #bundledNames}. Paths in the recipe are relative to the working directory. */
    public RecipeFile bundledFile(String name) {
        if (!BUNDLED.contains(name)) {
            throw new IllegalArgumentException("no recipe is called \"" + name + "\"; nearest is "
                    + NearestName.atAnyDistance(name, BUNDLED) + ", all are " + String.join(", ", BUNDLED));
        }
        String file = name + ".yaml";
        return read(file, TextTables.readResource("/recipes/" + file));
    }

    /**
     * Parses a recipe and creates its operators.
     *
     * @param file the path shown in errors. Its base name is the recipe's name, and its folder is the base for relative
     *     paths.
     * @param yaml the file's content
     * @throws OperatorRecipeException if the recipe is invalid
     */
    public RecipeFile read(String file, String yaml) {
        return read(new RecipeText(file, yaml));
    }

    /** Like {@link #read(String, String)}, with the benchmarks added and the skipped operators left out. */
    RecipeFile read(RecipeText text) {
        Set<String> unavailable = new HashSet<>();
        RecipeFile whole = text.decontamination().addTo(operatorsOf(text, unavailable));
        return whole.without(text.skipped(), unavailable);
    }

    /** @param unavailable receives the skipped operators that cannot be created, for example for lack of a file */
    private RecipeFile operatorsOf(RecipeText text, Set<String> unavailable) {
        String file = text.file();
        String yaml = text.yaml();
        YamlValue root = parse(file, yaml);
        if (!(root instanceof YamlValue.Mapping)) {
            throw new OperatorRecipeException(
                    file, root.line(), "expected keys such as \"process:\", found " + describe(root));
        }
        List<String> unused = new ArrayList<>();
        for (Entry entry : entries(root)) {
            if (!entry.key().equals(PROCESS)) {
                checkSetting(file, entry);
                unused.add(entry.key());
            }
        }
        YamlValue process = process(root);
        if (process == null) {
            throw new OperatorRecipeException(file, 0, "key \"process\" is missing; it lists the operators in order");
        }
        ModelStamps stamps = new ModelStamps();
        List<Operator> operators = operators(text, process, stamps, unavailable);
        try {
            List<LoadedModelFile> models = stamps.read();
            return new RecipeFile(
                    new OperatorRecipe(recipeName(file), operators, List.copyOf(models)),
                    unused,
                    RecipeDigest.of(yaml, models),
                    earlierDigests(recipeName(file), yaml));
        } catch (IllegalArgumentException | IOException e) {
            throw new OperatorRecipeException(file, process.line(), e.getMessage());
        }
    }

    /**
     * Returns the model files that a recipe's parameters reference, without opening them.
     *
     * @throws OperatorRecipeException if the text has no list of operators
     */
    public static List<Path> namedModels(String file, String yaml) {
        List<Path> models = new ArrayList<>();
        for (Entry parameter : parameters(file, yaml)) {
            if ((parameter.key().endsWith(Arguments.MODEL_SUFFIX)
                            || parameter.key().endsWith(Arguments.FOLDER_SUFFIX))
                    && parameter.value() instanceof YamlValue.Scalar scalar
                    && scalar.value() instanceof String path
                    && !path.isEmpty()) {
                models.add(folder(file).resolve(path).normalize());
            }
        }
        return models;
    }

    /**
     * Returns the command lines that a recipe's operators would run.
     *
     * @param key the key of the job's recipe that names this one
     * @throws OperatorRecipeException if the text has no list of operators
     */
    public static List<RecipeResource.Program> namedPrograms(String key, String file, String yaml) {
        List<RecipeResource.Program> programs = new ArrayList<>();
        for (Entry parameter : parameters(file, yaml)) {
            if (parameter.key().equals(Programs.COMMAND)) {
                checkKind(file, parameter, ValueKind.COMMAND);
                List<String> words = texts((YamlValue.Sequence) parameter.value());
                programs.add(new RecipeResource.Program(
                        key, words, new ModelFolders(folder(file), Map.of()).resolveCommand(words, path -> {})));
            }
        }
        return programs;
    }

    /** Returns the parameters of all operators. */
    private static List<Entry> parameters(String file, String yaml) {
        if (!(process(parse(file, yaml)) instanceof YamlValue.Sequence process)) {
            throw new OperatorRecipeException(file, 0, "key \"process\" must list the operators in order");
        }
        return process.values().stream()
                .flatMap(item -> entries(item).stream())
                .flatMap(operator -> entries(operator.value()).stream())
                .toList();
    }

    private static List<String> earlierDigests(String name, String yaml) {
        return RELEASED_DIGESTS.containsKey(name) && yaml.equals(TextTables.readResource("/recipes/" + name + ".yaml"))
                ? RELEASED_DIGESTS.get(name)
                : List.of();
    }

    private static YamlValue parse(String file, String yaml) {
        return YamlText.parseDataJuicer(
                yaml, file, (line, what, hint) -> new OperatorRecipeException(file, line, what + ". " + hint));
    }

    /** The value of the key {@code process}, or null. */
    private static YamlValue process(YamlValue root) {
        return root instanceof YamlValue.Mapping map && map.fields().containsKey(PROCESS)
                ? map.fields().get(PROCESS).value()
                : null;
    }

    private record Entry(int line, String key, YamlValue value) {}

    private static List<Entry> entries(YamlValue node) {
        List<Entry> entries = new ArrayList<>();
        if (node instanceof YamlValue.Mapping map) {
            map.fields()
                    .forEach((key, field) ->
                            entries.add(new Entry(field.keyLocation().line(), key, field.value())));
        }
        return entries;
    }

    /** Describes a value for an error message. Strings are labelled, to distinguish {@code "5"} from {@code 5}. */
    private static String describe(YamlValue node) {
        if (node instanceof YamlValue.Scalar scalar) {
            return scalar.value() instanceof String text
                    ? "text \"" + text + "\""
                    : scalar.text() == null ? "nothing" : scalar.text();
        }
        return node.describe();
    }

    private static String recipeName(String file) {
        return file.substring(Math.max(file.lastIndexOf('/'), file.lastIndexOf('\\')) + 1)
                .replaceFirst("\\.ya?ml$", "");
    }

    private static void checkSetting(String file, Entry entry) {
        ValueKind kind = SETTINGS.get(entry.key());
        if (kind == null) {
            TreeSet<String> known = new TreeSet<>(SETTINGS.keySet());
            known.add(PROCESS);
            throw unknownNameError(file, entry, "key", known);
        }
        checkKind(file, entry, kind);
        if (entry.key().equals(TEXT_KEYS) && !isTextKey(entry.value())) {
            throw new OperatorRecipeException(
                    file,
                    entry.line(),
                    "text_keys is not \"text\"; documents have one text here, so write text_keys: text");
        }
    }

    private static boolean isTextKey(YamlValue node) {
        YamlValue first =
                node instanceof YamlValue.Sequence sequence && sequence.values().size() == 1
                        ? sequence.values().get(0)
                        : node;
        return first instanceof YamlValue.Scalar scalar && "text".equals(scalar.value());
    }

    private List<Operator> operators(RecipeText text, YamlValue process, ModelStamps models, Set<String> unavailable) {
        String file = text.file();
        if (!(process instanceof YamlValue.Sequence list)) {
            throw new OperatorRecipeException(
                    file, process.line(), "process must be a list of operators, found " + describe(process));
        }
        if (list.values().isEmpty()) {
            throw new OperatorRecipeException(file, list.line(), "process lists no operator; name at least one");
        }
        List<Operator> operators = new ArrayList<>();
        for (YamlValue item : list.values()) {
            try {
                operators.add(operator(file, item, models, text.confined()));
            } catch (OperatorRecipeException e) {
                List<Entry> named = entries(item);
                if (named.size() != 1 || !text.skipped().contains(named.get(0).key())) {
                    throw e;
                }
                unavailable.add(named.get(0).key());
            }
        }
        return operators;
    }

    private Operator operator(String file, YamlValue item, ModelStamps models, boolean confined) {
        if (!(item instanceof YamlValue.Mapping mapping) || mapping.fields().size() != 1) {
            String found = item instanceof YamlValue.Mapping fields
                    ? fields.fields().size() + " keys; indent parameters deeper than the operator"
                    : describe(item);
            throw new OperatorRecipeException(
                    file, item.line(), "expected one operator such as \"- clean_email_mapper:\", found " + found);
        }
        Entry yamlEntry = entries(item).get(0);
        OperatorEntry definition = registry.find(yamlEntry.key())
                .orElseThrow(() -> unknownNameError(file, yamlEntry, "operator", registry.names()));
        try {
            return definition.create(
                    arguments(file, definition, yamlEntry.value()), folder(file), models::add, confined);
        } catch (IllegalArgumentException e) {
            throw new OperatorRecipeException(file, yamlEntry.line(), yamlEntry.key() + ": " + e.getMessage());
        }
    }

    private static Path folder(String file) {
        Path parent = Path.of(file).toAbsolutePath().normalize().getParent();
        return parent == null ? Path.of("/") : parent;
    }

    private static Map<String, Object> arguments(String file, OperatorEntry operator, YamlValue node) {
        Map<String, Object> explicitValues = new HashMap<>();
        if (node instanceof YamlValue.Scalar scalar && scalar.value() == null) {
            return explicitValues;
        }
        if (!(node instanceof YamlValue.Mapping)) {
            throw new OperatorRecipeException(
                    file, node.line(), operator.name() + " takes parameters as keys, found " + describe(node));
        }
        for (Entry entry : entries(node)) {
            OperatorParameter parameter = operator.parameters().stream()
                    .filter(p -> p.name().equals(entry.key()))
                    .findFirst()
                    .orElseThrow(() -> unknownParameter(file, operator, entry));
            checkKind(file, entry, parameter.kind());
            explicitValues.put(entry.key(), value(entry.value()));
        }
        return explicitValues;
    }

    private static Object value(YamlValue node) {
        return node instanceof YamlValue.Sequence sequence ? texts(sequence) : ((YamlValue.Scalar) node).value();
    }

    private static List<String> texts(YamlValue.Sequence scalars) {
        return scalars.values().stream()
                .map(item -> ((YamlValue.Scalar) item).text())
                .toList();
    }

    private static void checkKind(String file, Entry entry, ValueKind kind) {
        if (entry.value() instanceof YamlValue.Scalar scalar && scalar.value() instanceof BigInteger) {
            throw new OperatorRecipeException(
                    file,
                    scalar.line(),
                    "number " + scalar.text() + " is beyond " + Long.MAX_VALUE + ", the largest allowed");
        }
        if (!kind.accepts(entry.value())) {
            throw new OperatorRecipeException(
                    file,
                    entry.line(),
                    entry.key() + " must be " + kind.expected() + ", found " + describe(entry.value()));
        }
    }

    private static OperatorRecipeException unknownParameter(String file, OperatorEntry operator, Entry entry) {
        List<String> names =
                operator.parameters().stream().map(OperatorParameter::name).toList();
        if (names.isEmpty()) {
            return new OperatorRecipeException(
                    file, entry.line(), operator.name() + " has no parameters; remove \"" + entry.key() + "\"");
        }
        return unknownNameError(file, entry, "parameter of " + operator.name(), names);
    }

    private static OperatorRecipeException unknownNameError(
            String file, Entry entry, String what, Collection<String> known) {
        return new OperatorRecipeException(
                file,
                entry.line(),
                "unknown " + what + " \"" + entry.key() + "\"; nearest known is \""
                        + NearestName.atAnyDistance(entry.key(), known) + "\", all known are "
                        + String.join(", ", known));
    }
}

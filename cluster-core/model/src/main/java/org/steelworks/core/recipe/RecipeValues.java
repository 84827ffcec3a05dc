package org.steelworks.core.recipe;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubModels;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.recipe.RecipeProblem.Code;
import org.steelworks.core.recipe.type.PathTypes;
import org.steelworks.core.recipe.type.ValueType.InvalidValueException;
import org.steelworks.core.recipe.yaml.Origin;
import org.steelworks.core.recipe.yaml.YamlText;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.recipe.yaml.YamlValue.Location;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;

/**
 * Collects a recipe's values by dotted key and validates them. Sources with higher precedence override the others.
 * Problems accumulate until {@link #throwIfInvalid} throws them together.
 */
final class RecipeValues {
    private static final String VARIABLE_PREFIX = "STEEL_";

    private final List<RecipeProblem> problems = new ArrayList<>();
    private final Map<String, YamlValue> rawValues = new LinkedHashMap<>();
    private final Map<String, Location> keyLocations = new LinkedHashMap<>();
    private final Map<String, Object> values = new LinkedHashMap<>();
    private final Set<String> inheritedKeys = new HashSet<>();
    private final Map<String, HubReference> pinnedHubModels = new HashMap<>();
    private final Map<String, HubException> hubLookupFailures = new HashMap<>();
    /** The recipe's original value for each key that now points to a local copy. */
    private final Map<String, Object> originals = new HashMap<>();

    private final String file;
    private ModelSpec storedModel;

    /** {@code file} names the recipe in messages. */
    RecipeValues(String file) {
        this.file = file;
    }

    void addFile(YamlValue root) {
        add("", root.location(), root);
    }

    /** Returns the number of pipeline stages. */
    int stageCount() {
        return rawValues.get(RecipeKeys.STAGES) instanceof YamlValue.Sequence items
                ? items.values().size()
                : 0;
    }

    void addEnvironment(Map<String, String> environment) {
        new TreeMap<>(environment).forEach((name, text) -> {
            if (name.startsWith(VARIABLE_PREFIX) && name.contains("__")) {
                String key = name.substring(VARIABLE_PREFIX.length())
                        .toLowerCase(Locale.ROOT)
                        .replace("__", ".");
                addOverride(key, text, new Location(Origin.Kind.ENVIRONMENT, name, 1));
            }
        });
    }

    void addOptions(List<String> options) {
        for (String option : options) {
            int separator = option.indexOf('=');
            // Errors repeat the location, so it omits the credentials of a URL.
            Location location =
                    new Location(Origin.Kind.OPTION, "--set " + option.replaceAll("://[^/\\s]*@", "://"), 1);
            if (separator < 1) {
                addProblem(Code.SYNTAX, location, "", "the option has no key and value", "Write --set a.b=value");
            } else {
                addOverride(option.substring(0, separator).strip(), option.substring(separator + 1), location);
            }
        }
    }

    private void addOverride(String key, String text, Location location) {
        try {
            YamlValue value = parseYaml(text.isBlank() ? "null" : text, line -> location);
            int dot = key.lastIndexOf('.');
            addField(dot < 0 ? "" : key.substring(0, dot), key.substring(dot + 1), location, value);
        } catch (RecipeException e) {
            problems.addAll(e.problems());
        }
    }

    private void add(String section, Location keyLocation, YamlValue value) {
        if (value instanceof YamlValue.Mapping fields) {
            fields.fields().forEach((name, field) -> addField(section, name, field.keyLocation(), field.value()));
        } else if (!(value instanceof YamlValue.Scalar scalar && scalar.text() == null)) {
            addProblem(
                    Code.WRONG_VALUE,
                    keyLocation,
                    section,
                    "the value is " + value.describe() + ", it must be a map",
                    "Known keys: " + String.join(", ", RecipeKeys.children(section)));
        }
    }

    private void addField(String section, String name, Location keyLocation, YamlValue value) {
        String path = section.isEmpty() ? name : section + "." + name;
        if (RecipeKeys.has(path)) {
            rawValues.put(path, value);
            keyLocations.put(path, keyLocation);
        } else if (path.startsWith(ObjectiveKeys.WEIGHTS + ".")) {
            addEntry(
                    ObjectiveKeys.WEIGHTS,
                    path.substring(ObjectiveKeys.WEIGHTS.length() + 1),
                    new YamlValue.Field(keyLocation, value));
        } else if (path.equals("lora")
                && value instanceof YamlValue.Mapping keys
                && keys.fields().isEmpty()) {
            addProblem(
                    Code.MISSING_KEY,
                    keyLocation,
                    "lora.rank",
                    "without it the run would train all weights",
                    "Add lora.rank, such as 16, or remove the section lora");
        } else if (RecipeKeys.isSection(path)) {
            add(path, keyLocation, value);
        } else {
            addProblem(Code.UNKNOWN_KEY, keyLocation, path, "there is no such key", unknownHint(section, name));
        }
    }

    /** Sets one entry of a key whose value is a map, and keeps the others. */
    private void addEntry(String path, String name, YamlValue.Field entry) {
        Map<String, YamlValue.Field> entries =
                new LinkedHashMap<>(rawValues.get(path) instanceof YamlValue.Mapping map ? map.fields() : Map.of());
        entries.put(name, entry);
        rawValues.put(path, new YamlValue.Mapping(entries, entry.keyLocation()));
        keyLocations.put(path, entry.keyLocation());
    }

    private static String unknownHint(String section, String name) {
        String knownSection = section;
        String unknownName = name;
        while (!knownSection.isEmpty() && !RecipeKeys.isSection(knownSection)) {
            int dot = knownSection.lastIndexOf('.');
            unknownName = knownSection.substring(dot + 1);
            knownSection = dot < 0 ? "" : knownSection.substring(0, dot);
        }
        return RecipeKeys.suggestion(knownSection, unknownName);
    }

    /** Reads {@code kind}. Records a problem and returns null if it is missing or unknown. */
    RunKind kind() {
        RecipeKey key = RecipeKeys.all().get(0);
        return read(key, Path.of("")) instanceof String word ? RunKind.of(word).orElse(null) : null;
    }

    /**
     * Marks a key as supplied by the previous pipeline stage. It has no value and is omitted from the resolved recipe.
     */
    void markInherited(String path) {
        inheritedKeys.add(path);
        YamlValue value = rawValues.get(path);
        if (value != null && value.location().kind() != Origin.Kind.FILE) {
            addContradiction(path, "a later stage starts from the previous stage's model", "Leave it out");
        }
    }

    boolean isInherited(String path) {
        return inheritedKeys.contains(path);
    }

    /** Reads all keys of a run kind, and rejects keys that belong only to other kinds. */
    void readAll(RunKind kind, Path folder) {
        Set<String> rejectedKeys = new HashSet<>();
        for (RecipeKey key : RecipeKeys.all()) {
            if (key.kinds().contains(kind)) {
                read(key, folder);
            } else if (rawValues.containsKey(key.path())
                    && !RecipeKeys.has(key.path(), kind)
                    && !rejectedKeys.contains(key.path())) {
                rejectedKeys.add(key.path());
                addProblem(
                        Code.CONTRADICTION,
                        keyLocations.get(key.path()),
                        key.path(),
                        "a run of kind " + kind.key() + " does not read this key",
                        "Remove it, or choose another kind");
            }
        }
    }

    Object read(RecipeKey key, Path folder) {
        YamlValue value = rawValues.get(key.path());
        if (inheritedKeys.contains(key.path())) {
            values.put(key.path(), null);
            return null;
        }
        if (value == null) {
            if (key.defaultValue().required()) {
                addProblem(
                        Code.MISSING_KEY,
                        new Location(Origin.Kind.FILE, file, 1),
                        key.path(),
                        "this required key is missing",
                        "Add " + key.path() + ": " + key.type().describeAllowed() + ". " + key.description());
            } else if (!key.defaultValue().derived()) {
                values.put(key.path(), key.defaultValue().value());
            }
            return key.defaultValue().value();
        }
        try {
            Object parsed = key.type().read(value, folder);
            if (S3Keys.isUnsupportedUrl(key, parsed)) {
                throw new InvalidValueException(value.location(), "is an S3 URL, which this key does not take");
            }
            if (HubDataKeys.isUnsupportedUrl(key, parsed)) {
                throw new InvalidValueException(value.location(), "is a hub data set, which this key does not take");
            }
            values.put(key.path(), parsed);
            return parsed;
        } catch (InvalidValueException e) {
            addProblem(
                    Code.WRONG_VALUE,
                    e.location(),
                    key.path(),
                    "the value " + e.getMessage(),
                    "It must be " + key.type().describeAllowed());
            return null;
        }
    }

    /** Returns the keys whose values are hub names that {@link #pinHubModels} has not yet resolved. */
    List<HubReference> hubNames(RunKind kind) {
        List<HubReference> uses = new ArrayList<>();
        for (RecipeKey key : RecipeKeys.all()) {
            if (key.kinds().contains(kind) && values.get(key.path()) instanceof HubName name) {
                uses.add(new HubReference(key.path(), name, ((PathTypes.ModelRefType) key.type()).part()));
            }
        }
        return uses;
    }

    /**
     * Replaces each hub name with its folder in the cache. A name that is not on the hub is treated as a path that does
     * not exist yet.
     */
    void pinHubModels(RunKind kind, HubModels hub, Path folder) {
        Map<HubName, HubName> commits = new HashMap<>();
        for (HubReference use : hubNames(kind)) {
            try {
                // Pin each name only once, so that keys sharing a name get the same commit even if the branch moves.
                HubName name =
                        hub.pin(new HubReference(use.key(), commits.getOrDefault(use.name(), use.name()), use.part()));
                commits.put(use.name(), name);
                pinnedHubModels.put(use.key(), new HubReference(use.key(), name, use.part()));
                Path files = hub.folder(name);
                values.put(use.key(), (use.part() == HubPart.CONFIG ? files.resolve("config.json") : files).toString());
            } catch (HubException e) {
                if (e.mayBePath(use.name())) {
                    hubLookupFailures.put(use.key(), e);
                    values.put(
                            use.key(),
                            folder.resolve(use.name().toString())
                                    .toAbsolutePath()
                                    .normalize()
                                    .toString());
                } else {
                    addContradiction(use.key(), use.name() + ": " + e.reason(), e.hint());
                }
            }
        }
        throwIfInvalid();
    }

    /** Redirects a key to the local {@code copy}. The resolved recipe still records the first {@code original}. */
    void useCopy(String key, Object original, Object copy) {
        originals.putIfAbsent(key, original);
        values.put(key, copy);
    }

    /** Returns the keys that were redirected to local copies. */
    Set<String> copiedKeys() {
        return Set.copyOf(originals.keySet());
    }

    void setStoredModel(ModelSpec model) {
        storedModel = model;
    }

    /** Returns the model stored by an existing run, or null if it must be read from the file that the recipe names. */
    ModelSpec storedModel() {
        return storedModel;
    }

    /** Whether the value of a key is the folder of a hub model. */
    boolean isOnHub(String key) {
        return pinnedHubModels.containsKey(key);
    }

    /** Records a problem with a path that does not exist. */
    void addMissingPath(String key, String message, String hint) {
        HubException hub = hubLookupFailures.get(key);
        addContradiction(
                key,
                hub == null ? message : message + ", and " + hub.reason(),
                hub == null ? hint : hint + ". " + hub.hint());
    }

    /** Replaces a value with another name of the same thing, also in the resolved recipe. */
    void set(String path, Object value) {
        values.put(path, value);
    }

    /** Sets a derived value unless the recipe gave one. */
    void setDerived(String path, Object value) {
        values.putIfAbsent(path, value);
    }

    /** Replaces a key's built-in default. Has no effect if the key is set explicitly. */
    void overrideDefault(String path, Object value) {
        if (!rawValues.containsKey(path)) {
            values.put(path, value);
        }
    }

    void addProblem(Code code, Location location, String key, String message, String hint) {
        problems.add(new RecipeProblem(code, location.toString(), key, message, hint));
    }

    /** Records a problem at the location of a key's value. */
    void addContradiction(String key, String message, String hint) {
        YamlValue value = rawValues.get(key);
        Location location = value == null ? new Location(Origin.Kind.FILE, file, 1) : value.location();
        addProblem(Code.CONTRADICTION, location, key, message, hint);
    }

    void throwIfInvalid() {
        if (!problems.isEmpty()) {
            throw new RecipeException(problems);
        }
    }

    Object get(String path) {
        return values.get(path);
    }

    /** Returns a key's raw value, or null if it is not set. */
    YamlValue rawValue(String path) {
        return rawValues.get(path);
    }

    String text(String path) {
        return (String) values.get(path);
    }

    long getLong(String path) {
        return (long) values.get(path);
    }

    int getInt(String path) {
        return Math.toIntExact(getLong(path));
    }

    double getDouble(String path) {
        return (double) values.get(path);
    }

    <T> List<T> list(String path, Class<T> element) {
        return ((List<?>) values.get(path)).stream().map(element::cast).toList();
    }

    <E extends Enum<E> & Keyed> E choice(String path, Class<E> type) {
        return Keyed.find(type, text(path)).orElseThrow();
    }

    /** Returns the resolved settings of a run kind, in declaration order. */
    List<Setting> settings(RunKind kind) {
        List<Setting> settings = new ArrayList<>();
        for (RecipeKey key : RecipeKeys.all()) {
            if (key.kinds().contains(kind)
                    && !inheritedKeys.contains(key.path())
                    && !key.path().equals(RecipeKeys.STAGES)) {
                HubReference hub = pinnedHubModels.get(key.path());
                Object value = originals.getOrDefault(key.path(), values.get(key.path()));
                String text = key.type().write(hub == null ? value : hub.name());
                settings.add(new Setting(key.path(), text, origin(key), hub, hubLookupFailures.get(key.path())));
            }
        }
        return Collections.unmodifiableList(settings);
    }

    private Origin origin(RecipeKey key) {
        YamlValue value = rawValues.get(key.path());
        if (value != null) {
            return value.location().origin();
        }
        return key.defaultValue().derived()
                ? new Origin(Origin.Kind.DERIVED, (String) key.defaultValue().value())
                : new Origin(Origin.Kind.BUILT_IN, "");
    }

    /** @throws RecipeException if the text is invalid or uses unsupported YAML features */
    static YamlValue parseYaml(String text, IntFunction<Location> locations) {
        return YamlText.parse(
                text,
                locations,
                (line, message, hint) -> new RecipeException(List.of(new RecipeProblem(
                        RecipeProblem.Code.SYNTAX, locations.apply(line).toString(), "", message, hint))));
    }
}

package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.hub.HubCache;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.spec.LoraSpec;

/**
 * The {@code adapter_config.json} of a PEFT folder. Every option that could change the result is either supported or
 * rejected.
 */
public final class PeftConfig {
    /** Name of the file. */
    public static final String FILE = "adapter_config.json";

    /** Name of the file with the weights. */
    public static final String WEIGHTS = "adapter_model.safetensors";

    /**
     * The file in which an export records its base model's digest and format. It is separate because PEFT warns about unknown
     * config keys.
     */
    public static final String BASE_FILE = "steelworks_base.json";

    public static final String BASE_MODEL_KEY = "base_model_name_or_path";

    /** The error hint that explains how to override an adapter's base model. */
    public static final String BASE_OVERRIDE_HINT = "with --base, or as " + BASE_MODEL_KEY + " in " + FILE;

    private static final String DIGEST_KEY = "weights_digest";
    private static final String FORMAT_KEY = "format";
    private static final long MAX_BYTES = 1 << 20;

    /** Keys that are supported or matter only in training. Any other key must be null, false or empty. */
    private static final Set<String> KNOWN_KEYS = Set.of(
            BASE_MODEL_KEY,
            "auto_mapping",
            "bias",
            "eva_config",
            "exclude_modules",
            "inference_mode",
            "init_lora_weights",
            "layers_pattern",
            "layers_to_transform",
            "lora_alpha",
            "lora_dropout",
            "megatron_core",
            "peft_type",
            "peft_version",
            "qalora_group_size",
            "r",
            "revision",
            "runtime_config",
            "target_modules",
            "task_type",
            "use_rslora");

    /** Initialisation methods that leave the base model unchanged. The others modify its weights. */
    private static final Set<String> SUPPORTED_INIT_METHODS = Set.of("true", "false", "gaussian", "eva", "orthogonal");

    private final Path folder;
    private final JsonNode config;

    /** Overrides the base model in the config file, or null. */
    private final Path baseOverride;

    private PeftConfig(Path folder, JsonNode config, Path baseOverride) {
        this.folder = folder;
        this.config = config;
        this.baseOverride = baseOverride;
    }

    /**
     * Returns whether a folder holds an adapter. As in transformers, it may also contain a {@code config.json}, but no
     * full model weights.
     */
    public static boolean isIn(Path folder) {
        return Files.isRegularFile(folder.resolve(FILE))
                && !Files.exists(folder.resolve(ShardPlan.SINGLE_FILE))
                && !Files.exists(folder.resolve(ShardPlan.INDEX_FILE));
    }

    /** @throws FormatException naming the option that is not supported */
    public static PeftConfig read(Path folder) throws IOException {
        return read(folder, null);
    }

    /** @param baseOverride the folder that replaces the adapter's base model, or null */
    public static PeftConfig read(Path folder, Path baseOverride) throws IOException {
        PeftConfig peftConfig = new PeftConfig(folder, json(folder.resolve(FILE)), baseOverride);
        peftConfig.check();
        return peftConfig;
    }

    private static JsonNode json(Path file) throws IOException {
        if (Files.size(file) > MAX_BYTES) {
            throw new FormatException(file + " is larger than " + MAX_BYTES + " bytes: save the adapter again");
        }
        return CanonicalJson.read(new String(Files.readAllBytes(file), StandardCharsets.UTF_8), file.toString());
    }

    private void check() {
        require("peft_type", config.path("peft_type").asText().equals("LORA"));
        require("task_type", config.path("task_type").asText("CAUSAL_LM").equals("CAUSAL_LM"));
        require("bias", config.path("bias").asText("none").equals("none"));
        require(
                "init_lora_weights",
                SUPPORTED_INIT_METHODS.contains(config.path("init_lora_weights").asText("true")));
        config.fieldNames().forEachRemaining(key -> require(key, KNOWN_KEYS.contains(key) || !isSet(key)));
        if (!config.path("r").isInt()
                || rank() < 1
                || !config.path("lora_alpha").isNumber()) {
            throw new FormatException(folder.resolve(FILE)
                    + ": r must be a positive integer and lora_alpha a number: save the adapter again");
        }
        if (baseOverride == null
                && (!config.path(BASE_MODEL_KEY).isTextual()
                        || config.path(BASE_MODEL_KEY).asText().isBlank()
                        || config.path(BASE_MODEL_KEY).asText().contains("\0"))) {
            throw new FormatException(
                    folder.resolve(FILE) + " names no base model: give its folder or hub name " + BASE_OVERRIDE_HINT);
        }
    }

    private boolean isSet(String key) {
        JsonNode value = config.path(key);
        return value.isContainerNode()
                ? !value.isEmpty()
                : !value.isMissingNode() && !value.isNull() && !(value.isBoolean() && !value.booleanValue());
    }

    private void require(String key, boolean supported) {
        if (!supported) {
            String value = config.has(key) ? config.get(key).toString() : "missing";
            throw new FormatException(
                    folder.resolve(FILE) + ": " + key + " is " + value + (key.equals("use_dora") ? " (DoRA)" : "")
                            + ", and only plain LoRA of a language model's linear layers is supported: merge the adapter with"
                            + " merge_and_unload() of peft, and name the merged model");
        }
    }

    Path folder() {
        return folder;
    }

    int rank() {
        return config.path("r").intValue();
    }

    float scale() {
        double divisor = isSet("use_rslora") ? Math.sqrt(rank()) : rank();
        return (float) (config.path("lora_alpha").doubleValue() / divisor);
    }

    /**
     * Returns whether the adapter must have weights for this linear layer. Returns false if a pattern or filter selects
     * the layers.
     */
    boolean requiresWeightsFor(String module) {
        if (isSet("layers_to_transform") || isSet("exclude_modules")) {
            return false;
        }
        for (JsonNode target : config.path("target_modules")) {
            if (LoraSpec.matches(target.asText(), module)) {
                return true;
            }
        }
        return false;
    }

    private String baseName() {
        return baseOverride == null
                ? config.path(BASE_MODEL_KEY).asText()
                : baseOverride.toAbsolutePath().toString();
    }

    /** Resolves the base model's name as a path relative to the adapter folder. */
    public Path baseRelativeToAdapter() {
        return folder.resolve(baseName()).toAbsolutePath().normalize();
    }

    /**
     * Looks for the base model in {@link #baseRelativeToAdapter}, then relative to the working directory as PEFT does. Returns
     * empty if neither folder exists.
     */
    public Optional<Path> localBase() {
        return Stream.of(
                        baseRelativeToAdapter(),
                        Path.of(baseName()).toAbsolutePath().normalize())
                .filter(Files::isDirectory)
                .findFirst();
    }

    /** Returns the base model's hub name, or empty if it is a local folder. */
    public Optional<HubName> baseOnHub() {
        return baseAsHubName().filter(name -> localBase().isEmpty());
    }

    /** Like {@link #baseOnHub}, but ignores folders relative to the working directory. */
    public Optional<HubName> baseAsHubName() {
        String revision = config.path("revision").isTextual()
                ? "@" + config.path("revision").asText()
                : "";
        return HubName.parse(baseName() + revision).filter(name -> !Files.exists(baseRelativeToAdapter()));
    }

    /** @throws NoSuchFileException if the base model is neither a local folder nor in the hub cache */
    public Path baseFolder() throws NoSuchFileException {
        Optional<HubName> hubName = baseOnHub();
        return localBase()
                .or(() -> hubName.flatMap(HubCache.ofProcess()::snapshot).filter(Files::isDirectory))
                .orElseThrow(() -> new NoSuchFileException("the base model " + baseName() + " of the adapter " + folder
                        + (hubName.isPresent()
                                ? " is neither a folder nor in the hub's cache: download it with steel generate --model "
                                        + folder + ", or"
                                : " is not a folder here:")
                        + " give its folder or hub name " + BASE_OVERRIDE_HINT));
    }

    /** Returns the base model's digest, or null unless Steelworks exported the adapter. */
    String baseDigest() throws IOException {
        return baseValue(DIGEST_KEY);
    }

    /** The format in which the base was trained on. Only an export of Steelworks records a quantized one. */
    LoraSpec.BaseFormat baseFormat() throws IOException {
        try {
            return LoraSpec.BaseFormat.parse(baseValue(FORMAT_KEY));
        } catch (IllegalArgumentException e) {
            throw new FormatException(folder.resolve(BASE_FILE) + ": " + e.getMessage(), e);
        }
    }

    private String baseValue(String key) throws IOException {
        Path file = folder.resolve(BASE_FILE);
        return Files.isRegularFile(file) ? json(file).path(key).textValue() : null;
    }

    /**
     * Builds the {@code adapter_config.json} of an export. A base model in the hub cache is recorded by repository and
     * revision.
     */
    static ObjectNode toJson(LoraSpec lora, Path base) {
        ObjectNode config = JsonNodeFactory.instance.objectNode();
        config.put("peft_type", "LORA").put("task_type", "CAUSAL_LM");
        Optional<HubName> hubName = HubName.ofSnapshot(base);
        config.put(BASE_MODEL_KEY, hubName.map(HubName::repository).orElse(base.toString()));
        config.put("revision", hubName.map(HubName::revision).orElse(null));
        config.put("r", lora.rank());
        if (lora.alpha() == (long) lora.alpha()) {
            config.put("lora_alpha", (long) lora.alpha());
        } else {
            config.put("lora_alpha", lora.alpha());
        }
        config.put("lora_dropout", 0.0).put("bias", "none").put("inference_mode", true);
        lora.targets().forEach(config.putArray("target_modules")::add);
        return config;
    }

    /** The content of {@link #BASE_FILE}. */
    static ObjectNode baseJson(String digest, LoraSpec.BaseFormat format) {
        ObjectNode base = JsonNodeFactory.instance.objectNode().put(DIGEST_KEY, digest);
        return format == LoraSpec.BaseFormat.UNQUANTIZED ? base : base.put(FORMAT_KEY, format.key());
    }
}

package org.steelworks.ops.remote.hub;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelLicence;
import org.steelworks.checkpoint.huggingface.PeftConfig;
import org.steelworks.core.hub.HubException;
import org.steelworks.core.hub.HubException.Kind;
import org.steelworks.core.hub.HubPart;

/** The allowlist of repository files to download. It contains no code or pickle files. */
public final class RepositoryFiles {
    public static final String CONFIG = "config.json";
    public static final String INDEX = "model.safetensors.index.json";
    static final String SINGLE_WEIGHTS_FILE = "model.safetensors";

    private static final List<String> VOCABULARIES = List.of("tokenizer.json", "vocab.json");
    private static final List<String> TEMPLATE =
            List.of("tokenizer_config.json", "chat_template.jinja", "chat_template.json");
    private static final List<String> TOKENIZER = List.of(
            "special_tokens_map.json",
            "added_tokens.json",
            "tokenizer.model",
            "merges.txt",
            "vocab.json",
            "tokenizer.json");

    /** A control node parses the index during a download. A tensor takes about 100 bytes of it. */
    private static final int MAX_INDEX_BYTES = 2 << 20;

    private RepositoryFiles() {}

    /**
     * The non-weight files of a part. A repository need not have all of them.
     *
     * @param allFiles false for only the few kilobytes needed to parse a recipe
     */
    static List<String> nonWeightFiles(HubPart part, boolean allFiles) {
        List<String> files = new ArrayList<>();
        if (part != HubPart.TOKENIZER) {
            files.add(CONFIG);
        }
        if (part != HubPart.CONFIG) {
            files.addAll(TEMPLATE);
            files.addAll(allFiles ? TOKENIZER : List.of());
        }
        if (part == HubPart.MODEL) {
            files.add("generation_config.json");
            files.addAll(
                    allFiles
                            ? List.of(INDEX, MergedAdapterFile.FILE, ModelLicence.CARD, ModelLicence.FILE)
                            : List.of());
        }
        return files;
    }

    /** The weight files of a snapshot: those that its index names, or else the single file. */
    public static List<String> weights(Path snapshot) throws HubException {
        if (!Files.isRegularFile(snapshot.resolve(INDEX))) {
            return List.of(SINGLE_WEIGHTS_FILE);
        }
        if (snapshot.resolve(INDEX).toFile().length() > MAX_INDEX_BYTES) {
            throw badIndex("is larger than " + (MAX_INDEX_BYTES >> 20) + " MiB");
        }
        Set<String> names = new TreeSet<>();
        try {
            JsonNode index = JSON.readTree(snapshot.resolve(INDEX).toFile());
            index.path("weight_map").forEach(file -> names.add(file.asText()));
        } catch (IOException e) {
            throw badIndex("cannot be read as JSON");
        }
        if (names.isEmpty() || !names.stream().allMatch(name -> name.matches("\\w[\\w.-]{0,200}\\.safetensors"))) {
            throw badIndex("must name only safetensors files of the repository's top folder");
        }
        return List.copyOf(names);
    }

    static HubException badIndex(String problem) {
        return new HubException(Kind.FAILED, "its " + INDEX + " " + problem, "choose another revision or repository");
    }

    /** Whether a snapshot has all files that a part requires. */
    public static boolean isComplete(Path snapshot, HubPart part) {
        try {
            return switch (part) {
                case DATASET -> false;
                case CONFIG -> Files.isRegularFile(snapshot.resolve(CONFIG));
                case TOKENIZER -> VOCABULARIES.stream().map(snapshot::resolve).anyMatch(Files::isRegularFile);
                case MODEL ->
                    isComplete(snapshot, HubPart.CONFIG)
                            && weights(snapshot).stream().map(snapshot::resolve).allMatch(Files::isRegularFile);
            };
        } catch (HubException badIndex) {
            return false;
        }
    }

    /** Whether a repository's files are those of a PEFT adapter alone. */
    static boolean isAdapter(Set<String> files) {
        return files.contains(PeftConfig.FILE)
                && files.contains(PeftConfig.WEIGHTS)
                && !files.contains(INDEX)
                && !files.contains(SINGLE_WEIGHTS_FILE);
    }

    /** Whether a snapshot has a whole adapter, whose weights are downloaded last. */
    static boolean hasAdapter(Path snapshot) {
        return PeftConfig.isIn(snapshot) && Files.isRegularFile(snapshot.resolve(PeftConfig.WEIGHTS));
    }

    /** Refuses a repository whose files do not include a part. */
    static void require(Set<String> files, HubPart part) throws HubException {
        if (part == HubPart.MODEL && !files.contains(INDEX) && !files.contains(SINGLE_WEIGHTS_FILE)) {
            throw missingWeightsError(files);
        }
        if (part == HubPart.TOKENIZER ? VOCABULARIES.stream().noneMatch(files::contains) : !files.contains(CONFIG)) {
            throw new HubException(
                    Kind.FAILED,
                    "the repository has no " + (part == HubPart.TOKENIZER ? "tokenizer.json" : CONFIG),
                    "name a repository that transformers saved");
        }
    }

    private static HubException missingWeightsError(Set<String> files) {
        if (files.contains(PeftConfig.FILE)) {
            return new HubException(
                    Kind.FAILED,
                    "the repository holds an adapter, not a whole model",
                    "merge it into its base model with steel export, and name that folder");
        }
        if (files.stream().anyMatch(file -> file.endsWith(".gguf"))) {
            return new HubException(
                    Kind.FAILED,
                    "the repository has GGUF files but no safetensors weights",
                    "name the repository that it was converted from");
        }
        if (files.stream().anyMatch(file -> file.matches(".*model[^/]*\\.(bin|pth?)"))) {
            return new HubException(
                    Kind.FAILED,
                    "the repository has its weights only as PyTorch .bin files, which can run code when they are loaded",
                    "name a revision with safetensors, or convert them with save_pretrained of transformers");
        }
        return new HubException(
                Kind.FAILED,
                "the repository has neither " + SINGLE_WEIGHTS_FILE + " nor " + INDEX,
                "name a repository with safetensors weights");
    }
}

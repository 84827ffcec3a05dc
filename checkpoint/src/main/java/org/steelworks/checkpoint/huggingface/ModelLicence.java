package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.io.Resources;
import org.steelworks.core.spec.ModelSpec;

/**
 * The licence of a model's weights, as a Hugging Face folder states it.
 *
 * @param metadata the lines of the card's YAML header that hold {@code license}, {@code license_name} and {@code license_link}
 * @param files licence texts, notices and use policies by file name
 */
public record ModelLicence(String metadata, Map<String, byte[]> files) {
    public static final ModelLicence NONE = new ModelLicence("", Map.of());
    public static final String CARD = "README.md";
    public static final String FILE = "LICENSE";

    private static final int MAX_BYTES = 16 << 20;
    private static final Pattern FILE_NAME = Pattern.compile(
            "(?i)(\\w[\\w-]*[_-])?(LICEN[CS]E|COPYING|NOTICE|USE_POLICY)([_-][\\w-]+(\\.\\d+)?)?(\\.(txt|md|rst|pdf))?");
    private static final Pattern KEY = Pattern.compile("[\"']?license(_name|_link)?[\"']? *:");
    private static final String FRONT_MATTER_DELIMITER = "---";

    public ModelLicence {
        files = Collections.unmodifiableMap(new TreeMap<>(files));
    }

    /** Returns the licence of a model trained from scratch. */
    public static ModelLicence ofNewModel(ModelSpec spec) {
        return ModelFamilies.of(spec).exportsLicence()
                ? new ModelLicence(
                        "license: apache-2.0\n", Map.of(FILE, Resources.bytes(ModelLicence.class, "/export/LICENSE")))
                : NONE;
    }

    /** Whether a file of a model folder is part of the licence. */
    public static boolean isLicenceFile(String name) {
        return FILE_NAME.matcher(name).matches();
    }

    /** @throws FormatException if the licence files are too large */
    public static ModelLicence read(Path folder) throws IOException {
        Map<String, byte[]> files = new TreeMap<>();
        long bytes = 0;
        for (String name : new DirectoryStore(folder).list("")) {
            Path file = folder.resolve(name);
            if (isLicenceFile(name) && Files.isRegularFile(file)) {
                bytes += Files.size(file);
                if (bytes > MAX_BYTES) {
                    throw new FormatException(file + ": a model's licence files may have at most " + (MAX_BYTES >> 20)
                            + " MiB together; move files that are not licences out of the folder");
                }
                files.put(name, Files.readAllBytes(file));
            }
        }
        if (!Files.isRegularFile(folder.resolve(CARD))) {
            return new ModelLicence("", files);
        }
        try (InputStream card = Files.newInputStream(folder.resolve(CARD))) {
            return new ModelLicence(metadata(new String(card.readNBytes(MAX_BYTES), StandardCharsets.UTF_8)), files);
        }
    }

    /** Copies lines instead of parsing the header, so that a syntax error in another key does not lose the licence. */
    private static String metadata(String card) {
        List<String> lines = card.replace("\uFEFF", "")
                .strip()
                .lines()
                .map(String::stripTrailing)
                .toList();
        if (lines.indexOf(FRONT_MATTER_DELIMITER) != 0) {
            return "";
        }
        StringBuilder licenceLines = new StringBuilder();
        boolean inLicence = false;
        for (String line : lines.subList(1, lines.size())) {
            if (line.equals(FRONT_MATTER_DELIMITER)) {
                return licenceLines.toString();
            }
            boolean isContinuation = line.isEmpty() || " -#".indexOf(line.charAt(0)) >= 0;
            inLicence = isContinuation ? inLicence : KEY.matcher(line).lookingAt();
            if (inLicence) {
                licenceLines.append(line).append('\n');
            }
        }
        return "";
    }

    /** The licence of this base model merged with an adapter. The adapter adds its files, but cannot replace the base's terms. */
    public ModelLicence withAdapter(ModelLicence adapter) {
        return with(adapter, "ADAPTER_");
    }

    /** Adds the files of another licence. A file whose name is taken by another text gets the prefix. */
    public ModelLicence with(ModelLicence other, String prefix) {
        Map<String, byte[]> all = new TreeMap<>(files);
        other.files.forEach((name, bytes) -> {
            String uniqueName = name;
            while (all.containsKey(uniqueName) && !Arrays.equals(all.get(uniqueName), bytes)) {
                uniqueName = prefix + uniqueName;
            }
            all.put(uniqueName, bytes);
        });
        return new ModelLicence(isEmpty() ? other.metadata : metadata, all);
    }

    public boolean isEmpty() {
        return metadata.isEmpty() && files.isEmpty();
    }

    /** The value of a metadata key, with commas between the items of a list. Empty if it is absent or not valid YAML. */
    public Optional<String> value(String key) {
        try {
            JsonNode value = new YAMLMapper().readTree(metadata).path(key);
            List<String> items = new ArrayList<>();
            value.forEach(item -> items.add(item.asText()));
            return Optional.of(value.isArray() ? String.join(", ", items) : value.asText(""))
                    .filter(text -> !text.isEmpty());
        } catch (JsonProcessingException e) {
            return Optional.empty();
        }
    }

    /** Serializes the licence as files, keyed by name, that {@link #read} can load. */
    public Map<String, byte[]> toFiles() {
        Map<String, byte[]> all = new TreeMap<>(files);
        all.put(
                CARD,
                (FRONT_MATTER_DELIMITER + "\n" + metadata + FRONT_MATTER_DELIMITER + "\n")
                        .getBytes(StandardCharsets.UTF_8));
        return all;
    }
}

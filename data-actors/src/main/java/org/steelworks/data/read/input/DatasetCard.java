package org.steelworks.data.read.input;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.Split;

/**
 * The {@code configs} in the YAML header of a Hugging Face dataset's README.md, which map files to splits.
 *
 * @param configs empty if the README has none
 */
record DatasetCard(List<JsonNode> configs) {
    static final String NAME = "README.md";

    /** The YAML parser's size limit. */
    private static final int MAX_BYTES = 3 << 20;

    private static final Pattern HEADER = Pattern.compile("(?s)\\A\uFEFF?\\s*+---[ \\t]*+\\r?\\n(.*?\\n)---");
    private static final Pattern CONFIGS = Pattern.compile("(?m)^configs:");

    /** Reads the {@link #defaults} of a folder's README.md. A header that is not valid YAML is reported and not used. */
    static DatasetCard in(Path folder, SkippedFiles skippedFiles) throws IOException {
        return withAllConfigs(folder, skippedFiles).defaults();
    }

    static DatasetCard withAllConfigs(Path folder, SkippedFiles skippedFiles) throws IOException {
        Path file = folder.resolve(NAME);
        List<JsonNode> allConfigs = new ArrayList<>();
        if (Files.isRegularFile(file) && Files.isReadable(file)) {
            try (InputStream in = Files.newInputStream(file)) {
                Matcher header = HEADER.matcher(new String(in.readNBytes(MAX_BYTES), StandardCharsets.UTF_8));
                if (header.find() && CONFIGS.matcher(header.group(1)).find()) {
                    new YAMLMapper().readTree(header.group(1)).path("configs").forEach(allConfigs::add);
                }
            } catch (JsonProcessingException e) {
                skippedFiles.addPartialSkip(file, "skipped its configs, because its header is not valid YAML");
            }
        }
        allConfigs.removeIf(config -> !config.isObject());
        return new DatasetCard(allConfigs);
    }

    List<String> names() {
        return configs.stream()
                .map(config -> config.path("config_name").asText())
                .toList();
    }

    /** Keeps the configs that pass a test. Each is tested as a card of its own. */
    DatasetCard filter(Predicate<DatasetCard> test) {
        return new DatasetCard(configs.stream()
                .filter(config -> test.test(new DatasetCard(List.of(config))))
                .toList());
    }

    /** Keeps the default config, or all configs if none is the default. */
    DatasetCard defaults() {
        List<JsonNode> defaults = configs.stream()
                .filter(config -> config.path("default").asBoolean()
                        || config.path("config_name").asText().equals("default"))
                .toList();
        return new DatasetCard(defaults.isEmpty() ? configs : defaults);
    }

    /** Maps each given path that the configs list to its split name. Patterns only select among the given paths. */
    Map<String, String> splits(List<String> paths) {
        Map<String, String> splits = new LinkedHashMap<>();
        for (JsonNode config : configs) {
            String folder = config.path("data_dir").asText("").replaceFirst("^\\./?", "");
            String prefix = folder.isEmpty() || folder.endsWith("/") ? folder : folder + "/";
            JsonNode files = config.path("data_files");
            if (files.isMissingNode() && !prefix.isEmpty()) {
                for (String path : paths) {
                    if (path.startsWith(prefix)) {
                        Split split = SplitRule.byKeyword(path.substring(prefix.length()));
                        splits.put(path, split.key());
                    }
                }
            } else if (files.isObject()) {
                files.properties()
                        .forEach(split -> assignMatches(splits, paths, prefix, split.getKey(), split.getValue()));
            } else {
                for (JsonNode entry : asIterable(files)) {
                    assignMatches(
                            splits,
                            paths,
                            prefix,
                            entry.path("split").asText("train"),
                            entry.isObject() ? entry.path("path") : entry);
                }
            }
        }
        return splits;
    }

    private static Iterable<JsonNode> asIterable(JsonNode oneOrList) {
        return oneOrList.isArray() ? oneOrList : List.of(oneOrList);
    }

    private static void assignMatches(
            Map<String, String> splits, List<String> paths, String prefix, String split, JsonNode patterns) {
        for (JsonNode pattern : asIterable(patterns)) {
            String glob = prefix + pattern.asText().replaceFirst("^\\./", "");
            for (String path : paths) {
                if (matches(glob, path)) {
                    splits.merge(path, split, (old, added) -> Split.of(old).isHeldOut() ? old : added);
                }
            }
        }
    }

    /** Matches {@code *}, {@code **}, {@code ?} and {@code [0-9]}, without backtracking. */
    static boolean matches(String glob, String path) {
        boolean[] prefixMatches = new boolean[path.length() + 1];
        prefixMatches[0] = true;
        int globIndex = 0;
        boolean anyPrefixMatches = true;
        while (globIndex < glob.length() && anyPrefixMatches) {
            int closingBracket = glob.charAt(globIndex) == '[' ? glob.indexOf(']', globIndex) : -1;
            int length = glob.startsWith("**/", globIndex)
                    ? 3
                    : glob.startsWith("**", globIndex) ? 2 : Math.max(1, closingBracket + 1 - globIndex);
            String token = glob.substring(globIndex, globIndex + length);
            globIndex += length;
            boolean[] nextPrefixMatches = new boolean[prefixMatches.length];
            boolean shorterPrefixMatches = false;
            anyPrefixMatches = false;
            for (int i = 0; i < nextPrefixMatches.length; i++) {
                char c = i == 0 ? '\0' : path.charAt(i - 1);
                nextPrefixMatches[i] = switch (token) {
                    case "**/" -> prefixMatches[i] || (shorterPrefixMatches && c == '/');
                    case "**" -> prefixMatches[i] || shorterPrefixMatches;
                    case "*" -> prefixMatches[i] || (i > 0 && nextPrefixMatches[i - 1] && c != '/');
                    default -> i > 0 && prefixMatches[i - 1] && matchesChar(token, c);
                };
                shorterPrefixMatches |= prefixMatches[i];
                anyPrefixMatches |= nextPrefixMatches[i];
            }
            prefixMatches = nextPrefixMatches;
        }
        return prefixMatches[path.length()];
    }

    private static boolean matchesChar(String token, char c) {
        if (token.length() == 1) {
            return token.charAt(0) == c || (token.equals("?") && c != '/');
        }
        boolean negated = token.charAt(1) == '!';
        boolean found = false;
        int i = negated ? 2 : 1;
        while (i < token.length() - 1) {
            boolean range = i + 2 < token.length() - 1 && token.charAt(i + 1) == '-';
            found |= c >= token.charAt(i) && c <= token.charAt(range ? i + 2 : i);
            i += range ? 3 : 1;
        }
        return found != negated;
    }
}

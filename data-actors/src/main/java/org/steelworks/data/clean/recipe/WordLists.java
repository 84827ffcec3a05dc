package org.steelworks.data.clean.recipe;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.filter.ListedWordsFilter;

/** Creates the filters that count the words of a user-supplied list. */
final class WordLists {
    private static final String ALL_LANGUAGES = "all";
    private static final String GROUP_SIZES = "words_aug_group_sizes";

    /** A list is read into memory. Published lists are under a megabyte. */
    private static final long MAX_BYTES = 64L << 20;

    private WordLists() {}

    static List<OperatorEntry> entries() {
        return List.of(entry("flagged_words", 0.0, 0.045), entry("stopwords", 0.3, 1.0));
    }

    /** @param kind Data-Juicer derives the names of the operator, its statistic, its folder and its files from it */
    private static OperatorEntry entry(String kind, double minRatio, double maxRatio) {
        return new OperatorEntry(
                kind + "_filter",
                List.of(
                        OperatorParameter.text("lang", "en", "Language of the list and of the model, or all."),
                        WordModels.TOKENIZATION,
                        WordModels.SP_MODEL,
                        OperatorParameter.number("min_ratio", minRatio, "Minimum ratio."),
                        OperatorParameter.number("max_ratio", maxRatio, "Maximum ratio."),
                        OperatorParameter.text(
                                kind + Arguments.FOLDER_SUFFIX,
                                "",
                                "Folder with *" + kind + "*.json, or one list, relative to the recipe's folder; else"
                                        + " models beside the recipe or Data-Juicer's cache."),
                        OperatorParameter.flag("use_words_aug", false, "Whether runs of words count as words too."),
                        new OperatorParameter(GROUP_SIZES, ValueKind.WHOLES, List.of("2"), "Words per run, from 1."),
                        OperatorParameter.text("words_aug_join_char", "", "Text between the words of a run."),
                        WordModels.CAREFUL),
                arguments -> filter(kind, arguments));
    }

    private static ListedWordsFilter filter(String kind, Arguments arguments) {
        Set<String> words = words(arguments.findWordLists(kind), arguments.getString("lang"));
        return new ListedWordsFilter(
                kind + "_filter",
                new StatisticRange(
                        kind + "_ratio",
                        "min_ratio",
                        arguments.getDouble("min_ratio"),
                        "max_ratio",
                        arguments.getDouble("max_ratio")),
                words,
                new ListedWordsFilter.Wording(
                        WordModels.hasModel(arguments)
                                ? WordModels.loadSentencePiece(arguments)::forEachPiece
                                : ListedWordsFilter.AT_WHITESPACE,
                        arguments.specialCharacters(),
                        arguments.getBoolean("use_words_aug") ? groupSizes(arguments) : List.of(),
                        arguments.getString("words_aug_join_char")));
    }

    private static List<Integer> groupSizes(Arguments arguments) {
        List<String> sizes = arguments.names(GROUP_SIZES);
        if (!sizes.stream().allMatch(size -> size.matches("[1-9][0-9]?"))) {
            throw new IllegalArgumentException(GROUP_SIZES + " " + sizes + " must have numbers from 1 to 99");
        }
        return sizes.stream().map(Integer::valueOf).toList();
    }

    private static Set<String> words(List<Path> files, String language) {
        Map<String, Set<String>> byLanguage = new TreeMap<>();
        for (Path file : files) {
            String text = text(file);
            if (file.toString().endsWith(".json")) {
                addJson(file, text, byLanguage);
            } else {
                text.lines()
                        .map(String::strip)
                        .filter(word -> !word.isEmpty())
                        .forEach(byLanguage.computeIfAbsent(language, key -> new HashSet<>())::add);
            }
        }
        Set<String> words = new HashSet<>();
        if (byLanguage.containsKey(language)) {
            words.addAll(byLanguage.get(language));
        } else if (language.equals(ALL_LANGUAGES)) {
            byLanguage.values().forEach(words::addAll);
        } else {
            throw new IllegalArgumentException("lang \"" + language + "\" has no word list in " + files
                    + "; add one, or choose all or one of " + byLanguage.keySet());
        }
        return words;
    }

    private static void addJson(Path file, String text, Map<String, Set<String>> byLanguage) {
        JsonNode lists;
        try {
            lists = new ObjectMapper().readTree(text);
        } catch (JsonProcessingException e) {
            throw invalid(
                    file,
                    e.getLocation() == null
                            ? "is not JSON"
                            : "is not JSON in line " + e.getLocation().getLineNr());
        }
        if (!lists.isObject()) {
            throw invalid(file, "is not a JSON object");
        }
        for (Map.Entry<String, JsonNode> list : lists.properties()) {
            Set<String> words = byLanguage.computeIfAbsent(list.getKey(), key -> new HashSet<>());
            boolean valid = list.getValue().isArray();
            for (JsonNode word : list.getValue()) {
                valid &= word.isTextual();
                words.add(word.asText());
            }
            if (!valid) {
                throw invalid(file, "has no list of strings under \"" + list.getKey() + "\"");
            }
        }
    }

    private static IllegalArgumentException invalid(Path file, String problem) {
        return new IllegalArgumentException(
                "the word list " + file + " " + problem + "; write it as " + ModelFolders.WORD_LIST_EXAMPLE);
    }

    private static String text(Path file) {
        try {
            if (Files.size(file) > MAX_BYTES) {
                throw new IllegalArgumentException(
                        "the word list " + file + " is larger than " + (MAX_BYTES >> 20) + " MiB; shorten it");
            }
            String text = Files.readString(file);
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException("the word list " + file + " is not UTF-8 text; save it as UTF-8", e);
        } catch (IOException e) {
            throw new IllegalArgumentException("the word list " + file + " cannot be read: " + e, e);
        }
    }
}

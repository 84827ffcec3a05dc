package org.steelworks.data.clean.recipe;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.data.clean.dedup.ExactDeduplicator;
import org.steelworks.data.clean.dedup.JaccardDeduplicator;
import org.steelworks.data.clean.dedup.MinHashBands;
import org.steelworks.data.clean.dedup.MinHashDeduplicator;
import org.steelworks.data.clean.dedup.SimHashDeduplicator;
import org.steelworks.data.clean.dedup.TextNormalizer;
import org.steelworks.data.clean.filter.AlphabeticTokenFilter;
import org.steelworks.data.clean.filter.AlphanumericFilter;
import org.steelworks.data.clean.filter.AverageLineLengthFilter;
import org.steelworks.data.clean.filter.CharacterRepetitionFilter;
import org.steelworks.data.clean.filter.MaximumLineLengthFilter;
import org.steelworks.data.clean.filter.SpecialCharactersFilter;
import org.steelworks.data.clean.filter.TextLengthFilter;
import org.steelworks.data.clean.filter.WordRepetitionFilter;
import org.steelworks.data.clean.map.CleanEmailMapper;
import org.steelworks.data.clean.map.CleanHtmlMapper;
import org.steelworks.data.clean.map.CleanIpMapper;
import org.steelworks.data.clean.map.CleanLinksMapper;
import org.steelworks.data.clean.map.FixUnicodeMapper;
import org.steelworks.data.clean.map.RemoveRepeatSentencesMapper;
import org.steelworks.data.clean.map.RemoveSpecificCharsMapper;
import org.steelworks.data.clean.map.WhitespaceNormalizationMapper;

/** The operators a recipe can name, with parameters and defaults as in Data-Juicer. Immutable. */
public final class OperatorRegistry {
    /**
     * The operators that accept {@code prose_only}, because they would otherwise damage or drop code, formulas and
     * tables.
     */
    private static final Set<String> SUPPORTS_PROSE_ONLY = Set.of(
            CleanEmailMapper.NAME,
            CleanHtmlMapper.NAME,
            CleanIpMapper.NAME,
            CleanLinksMapper.NAME,
            FixUnicodeMapper.NAME,
            RemoveRepeatSentencesMapper.NAME,
            RemoveSpecificCharsMapper.NAME,
            WhitespaceNormalizationMapper.NAME,
            CharacterRepetitionFilter.NAME,
            SpecialCharactersFilter.NAME,
            WordRepetitionFilter.NAME);

    private final Map<String, OperatorEntry> entries = new LinkedHashMap<>();

    private OperatorRegistry(List<OperatorEntry> known) {
        known.forEach(entry -> entries.put(entry.name(), entry));
    }

    /** Returns the registry of all operators. */
    public static OperatorRegistry standard() {
        return new OperatorRegistry(
                Stream.of(Mappers.entries(), filters(), WordModels.entries(), WordLists.entries(), deduplicators())
                        .flatMap(List::stream)
                        .map(entry -> SUPPORTS_PROSE_ONLY.contains(entry.name()) ? entry.withProseOnly() : entry)
                        .toList());
    }

    private static List<OperatorEntry> filters() {
        return List.of(
                new OperatorEntry(
                        CharacterRepetitionFilter.NAME,
                        List.of(
                                OperatorParameter.integer("rep_len", 10, "Length of an n-gram in characters, from 1."),
                                OperatorParameter.number("min_ratio", 0.0, "Minimum ratio."),
                                OperatorParameter.number("max_ratio", 0.5, "Maximum ratio.")),
                        OperatorRegistry::characterRepetition),
                PerplexityModels.entry(),
                LanguageIdModels.entry(),
                Programs.entry(),
                new OperatorEntry(
                        TextLengthFilter.NAME,
                        List.of(
                                OperatorParameter.integer("min_len", 10, "Minimum number of characters."),
                                OperatorParameter.integer("max_len", Long.MAX_VALUE, "Maximum number of characters."),
                                OperatorParameter.integer(
                                        "split_len",
                                        Long.MAX_VALUE,
                                        "Text files are split into documents below this length, or below max_len if that is smaller.")),
                        a -> new TextLengthFilter(a.getLong("min_len"), a.getLong("max_len"), a.getLong("split_len"))),
                new OperatorEntry(
                        AlphanumericFilter.NAME,
                        List.of(
                                OperatorParameter.flag(
                                        "tokenization",
                                        false,
                                        "Whether letters are counted per token of the Pythia tokenizer, else letters and numbers per character."),
                                OperatorParameter.number("min_ratio", 0.25, "Minimum ratio."),
                                OperatorParameter.number("max_ratio", Long.MAX_VALUE, "Maximum ratio.")),
                        OperatorRegistry::alphanumeric),
                new OperatorEntry(
                        AverageLineLengthFilter.NAME,
                        lengthParameters(),
                        a -> new AverageLineLengthFilter(a.getLong("min_len"), a.getLong("max_len"))),
                new OperatorEntry(
                        MaximumLineLengthFilter.NAME,
                        lengthParameters(),
                        a -> new MaximumLineLengthFilter(a.getLong("min_len"), a.getLong("max_len"))),
                new OperatorEntry(
                        SpecialCharactersFilter.NAME,
                        List.of(
                                OperatorParameter.number("min_ratio", 0.0, "Minimum ratio."),
                                OperatorParameter.number("max_ratio", 0.25, "Maximum ratio."),
                                WordModels.CAREFUL),
                        a -> new SpecialCharactersFilter(
                                a.specialCharacters(), a.getDouble("min_ratio"), a.getDouble("max_ratio"))));
    }

    private static List<OperatorEntry> deduplicators() {
        OperatorParameter tokenization = OperatorParameter.text(
                "tokenization", "space", "Tokenization: space, punctuation (between marks) or character.");
        OperatorParameter lowercase = OperatorParameter.flag("lowercase", true, "Whether case is ignored.");
        OperatorParameter ignorePattern = OperatorParameter.nullableText(
                "ignore_pattern", "Regular expression for text to ignore; null for none.");
        return List.of(
                new OperatorEntry(
                        ExactDeduplicator.NAME,
                        List.of(
                                OperatorParameter.flag("lowercase", false, "Whether case is ignored."),
                                OperatorParameter.flag(
                                        "ignore_non_character",
                                        false,
                                        "Whether whitespace, digits and ASCII punctuation are ignored.")),
                        a -> new ExactDeduplicator(a.getBoolean("lowercase"), a.getBoolean("ignore_non_character"))),
                new OperatorEntry(
                        SimHashDeduplicator.NAME,
                        List.of(
                                tokenization,
                                OperatorParameter.integer("window_size", 6, "Tokens per shingle, at least 1."),
                                lowercase,
                                ignorePattern,
                                OperatorParameter.integer(
                                        "num_blocks", 6, "Blocks of the hash in the search, above hamming_distance."),
                                OperatorParameter.integer(
                                        "hamming_distance", 4, "Maximum Hamming distance between near duplicates."),
                                OperatorParameter.flag(
                                        "last_shingle",
                                        false,
                                        "Whether the last shingle counts, as in Data-Juicer since April 2025.")),
                        a -> new SimHashDeduplicator(
                                a.getString("tokenization"),
                                a.getInt("window_size"),
                                a.getBoolean("last_shingle"),
                                new TextNormalizer(a.getBoolean("lowercase"), a.getStringOrEmpty("ignore_pattern")),
                                new MatchCriterion.WithinHammingDistance(
                                        a.getInt("num_blocks"), a.getInt("hamming_distance")))),
                new OperatorEntry(
                        MinHashDeduplicator.NAME,
                        List.of(
                                OperatorParameter.text(
                                        "tokenization",
                                        "space",
                                        "Tokenization: space, punctuation, character, or sentencepiece for the pieces of "
                                                + "tokenizer_model."),
                                OperatorParameter.integer("window_size", 5, "Tokens per shingle, at least 1."),
                                lowercase,
                                ignorePattern,
                                OperatorParameter.integer(
                                        "num_permutations", 256, "MinHash values per document, at least 1."),
                                OperatorParameter.number(
                                        "jaccard_threshold",
                                        0.7,
                                        "Jaccard similarity that the LSH bands are chosen for, 0 to 1."),
                                OperatorParameter.nullableInteger(
                                        "num_bands", "Number of LSH bands; null: chosen for jaccard_threshold."),
                                OperatorParameter.nullableInteger(
                                        "num_rows_per_band",
                                        "Hash values per band; null: chosen for jaccard_threshold."),
                                OperatorParameter.nullableText(
                                        "tokenizer_model",
                                        "SentencePiece model for tokenization sentencepiece, relative to the recipe's folder.")),
                        OperatorRegistry::minHash),
                new OperatorEntry(
                        JaccardDeduplicator.NAME,
                        List.of(OperatorParameter.number(
                                "jaccard_threshold", 0.75, "Least Jaccard similarity of a duplicate, 0.5 to 1.")),
                        a -> new JaccardDeduplicator(a.getDouble("jaccard_threshold"))));
    }

    private static List<OperatorParameter> lengthParameters() {
        return List.of(
                OperatorParameter.integer("min_len", 10, "Minimum number of characters."),
                OperatorParameter.integer("max_len", Long.MAX_VALUE, "Maximum number of characters."));
    }

    private static Operator alphanumeric(Arguments arguments) {
        double min = arguments.getDouble("min_ratio");
        double max = arguments.getDouble("max_ratio");
        return arguments.getBoolean("tokenization")
                ? new AlphabeticTokenFilter(PythiaTokens::count, min, max)
                : new AlphanumericFilter(min, max);
    }

    private static Operator minHash(Arguments arguments) {
        int permutations = arguments.getInt("num_permutations");
        return new MinHashDeduplicator(
                arguments.getString("tokenization"),
                sentencePieceSplitter(arguments),
                arguments.getInt("window_size"),
                new TextNormalizer(arguments.getBoolean("lowercase"), arguments.getStringOrEmpty("ignore_pattern")),
                arguments.isNull("num_bands") || arguments.isNull("num_rows_per_band")
                        ? MinHashBands.forThreshold(permutations, arguments.getDouble("jaccard_threshold"))
                        : new MinHashBands(
                                permutations, arguments.getInt("num_bands"), arguments.getInt("num_rows_per_band")));
    }

    private static WordSplitter sentencePieceSplitter(Arguments arguments) {
        boolean usesSentencePiece = arguments.getString("tokenization").equals(MinHashDeduplicator.SENTENCEPIECE);
        if (usesSentencePiece && arguments.getStringOrEmpty("tokenizer_model").isEmpty()) {
            throw new IllegalArgumentException(
                    "tokenization sentencepiece needs a SentencePiece model; name its file with tokenizer_model "
                            + "(relative to the recipe's folder)");
        }
        return arguments.getStringOrEmpty("tokenizer_model").isEmpty()
                ? null
                : ModelFiles.loadSentencePiece(arguments.findModelFile("a SentencePiece model", "tokenizer_model"))
                        ::forEachPiece;
    }

    private static Operator characterRepetition(Arguments arguments) {
        long repLen = arguments.getLong("rep_len");
        if (repLen > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("rep_len " + repLen + " is longer than any text");
        }
        return new CharacterRepetitionFilter(
                (int) repLen, arguments.getDouble("min_ratio"), arguments.getDouble("max_ratio"));
    }

    public Optional<OperatorEntry> find(String name) {
        return Optional.ofNullable(entries.get(name));
    }

    public Collection<OperatorEntry> entries() {
        return List.copyOf(entries.values());
    }

    Collection<String> names() {
        return entries.keySet();
    }
}

package org.steelworks.data.clean.recipe;

import java.util.List;
import org.steelworks.data.clean.filter.WordRepetitionFilter;
import org.steelworks.data.clean.filter.WordsNumFilter;
import org.steelworks.text.piece.SentencePieces;

/** Creates the word-based filters, which can optionally split words with a SentencePiece model. */
final class WordModels {
    static final OperatorParameter SP_MODEL = OperatorParameter.text(
            "sp_model",
            "",
            "SentencePiece model, relative to the recipe's folder; else <lang>.sp.model in models beside "
                    + "the recipe or in Data-Juicer's cache.");

    private static final OperatorParameter LANGUAGE =
            OperatorParameter.text("lang", "en", "Language, by which the model file is named.");
    static final OperatorParameter CAREFUL = OperatorParameter.flag(
            Mappers.CAREFUL, false, "Whether letters and vowel signs are never special characters.");

    static final OperatorParameter TOKENIZATION = OperatorParameter.flag(
            "tokenization",
            false,
            "Whether words are pieces of a SentencePiece model, instead of whitespace-separated.");

    private WordModels() {}

    static List<OperatorEntry> entries() {
        return List.of(
                new OperatorEntry(
                        WordsNumFilter.NAME,
                        List.of(
                                LANGUAGE,
                                TOKENIZATION,
                                SP_MODEL,
                                OperatorParameter.integer("min_num", 10, "Minimum number of words."),
                                OperatorParameter.integer("max_num", Long.MAX_VALUE, "Maximum number of words.")),
                        WordModels::wordsNum),
                new OperatorEntry(
                        WordRepetitionFilter.NAME,
                        List.of(
                                LANGUAGE,
                                TOKENIZATION,
                                SP_MODEL,
                                OperatorParameter.integer("rep_len", 10, "Length of an n-gram in words, from 1."),
                                OperatorParameter.number("min_ratio", 0.0, "Minimum ratio."),
                                OperatorParameter.number("max_ratio", 0.5, "Maximum ratio."),
                                CAREFUL),
                        WordModels::wordRepetition));
    }

    private static WordsNumFilter wordsNum(Arguments arguments) {
        long min = arguments.getLong("min_num");
        long max = arguments.getLong("max_num");
        return hasModel(arguments)
                ? new WordsNumFilter(loadSentencePiece(arguments)::forEachPiece, min, max)
                : new WordsNumFilter(min, max);
    }

    private static WordRepetitionFilter wordRepetition(Arguments arguments) {
        int length = arguments.getInt("rep_len");
        double min = arguments.getDouble("min_ratio");
        double max = arguments.getDouble("max_ratio");
        return hasModel(arguments)
                ? new WordRepetitionFilter(
                        loadSentencePiece(arguments)::forEachPiece, arguments.specialCharacters(), length, min, max)
                : new WordRepetitionFilter(arguments.specialCharacters(), length, min, max);
    }

    static boolean hasModel(Arguments arguments) {
        if (!arguments.getBoolean("tokenization")
                && !arguments.getString("sp_model").isEmpty()) {
            throw new IllegalArgumentException("sp_model \"" + arguments.getString("sp_model")
                    + "\" has no effect on whitespace-separated words; write tokenization: true, or leave it out");
        }
        return arguments.getBoolean("tokenization");
    }

    /** The SentencePiece model of the operator's language. */
    static SentencePieces loadSentencePiece(Arguments arguments) {
        String lang = ModelFiles.language(arguments);
        return ModelFiles.loadSentencePiece(
                arguments.findModelFile("a SentencePiece model of language " + lang, "sp_model", lang + ".sp.model"));
    }
}

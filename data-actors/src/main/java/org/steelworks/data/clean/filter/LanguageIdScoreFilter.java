package org.steelworks.data.clean.filter;

import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.Verdict;
import org.steelworks.text.PythonText;

/**
 * Keeps texts that a model assigns to an allowed language with enough confidence. Reports {@code lang_score} and
 * {@code lang}. The model's input is lowercased and joined into one line.
 */
public final class LanguageIdScoreFilter extends RangeFilter {
    public static final String NAME = "language_id_score_filter";

    private final Function<String, Language> model;
    private final List<String> languages;

    /**
     * A language prediction.
     *
     * @param name the language, or empty if there is no prediction
     * @param score the confidence, or 0 if there is no prediction
     */
    public record Language(String name, double score) {}

    /**
     * @param model a thread-safe classifier of one line
     * @param languages the languages to keep, or empty for all
     * @param minScore the inclusive minimum confidence
     */
    public LanguageIdScoreFilter(Function<String, Language> model, List<String> languages, double minScore) {
        super(NAME, new StatisticRange("lang_score", "min_score", minScore, "max_score", Double.POSITIVE_INFINITY));
        this.model = model;
        this.languages = List.copyOf(languages);
    }

    @Override
    public double measure(String text) {
        return language(text).score();
    }

    @Override
    public Verdict evaluate(String text) {
        Language language = language(text);
        Verdict byScore = range().evaluate(language.score());
        boolean wrongLanguage = !languages.isEmpty() && !languages.contains(language.name());
        return new Verdict(
                byScore.keep() && !wrongLanguage,
                byScore.statistic(),
                byScore.value(),
                wrongLanguage
                        ? "lang " + language.name() + " is not " + String.join(" or ", languages)
                        : byScore.reason(),
                Map.of("lang", language.name()));
    }

    private Language language(String text) {
        return model.apply(PythonText.lower(text).replace('\n', ' '));
    }
}

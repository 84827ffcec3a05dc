package org.steelworks.data.clean.recipe;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.recipe.NearestName;
import org.steelworks.data.clean.filter.LanguageIdScoreFilter;
import org.steelworks.data.clean.filter.LanguageIdScoreFilter.Language;
import org.steelworks.text.fasttext.LabelModel;

/** Creates the language filter, which needs a user-supplied fastText model. */
final class LanguageIdModels {
    private static final int MAX_LISTED_LABELS = 12;

    private LanguageIdModels() {}

    static OperatorEntry entry() {
        return new OperatorEntry(
                LanguageIdScoreFilter.NAME,
                List.of(
                        OperatorParameter.texts(
                                "lang", "", "Languages to keep, as the model labels them; empty for all."),
                        OperatorParameter.number("min_score", 0.8, "Minimum language score."),
                        OperatorParameter.text(
                                "fasttext_model",
                                "",
                                "fastText model, .bin or .ftz, relative to the recipe's folder; else lid.176.bin or "
                                        + "lid.176.ftz in models beside the recipe or in Data-Juicer's cache.")),
                LanguageIdModels::filter);
    }

    private static LanguageIdScoreFilter filter(Arguments arguments) {
        Path file = arguments.model(
                "a fastText language identification model", "fasttext_model", "lid.176.bin", "lid.176.ftz");
        LabelModel model = ModelFiles.labels(file);
        List<String> wanted = arguments.names("lang");
        for (String language : wanted) {
            checkKnown(language, model.labels(), file);
        }
        return new LanguageIdScoreFilter(
                line -> model.predict(line)
                        .map(found -> new Language(found.label(), found.probability()))
                        .orElse(new Language("", 0)),
                wanted,
                arguments.getDouble("min_score"));
    }

    private static void checkKnown(String language, List<String> known, Path file) {
        if (!known.contains(language)) {
            throw new IllegalArgumentException("lang \"" + language + "\" is not a label of " + file
                    + ", so nothing would be kept by it; nearest is \"" + NearestName.atAnyDistance(language, known)
                    + "\", it has " + known.size() + ": "
                    + String.join(", ", known.subList(0, Math.min(MAX_LISTED_LABELS, known.size())))
                    + (known.size() > MAX_LISTED_LABELS ? ", ..." : ""));
        }
    }
}

package org.steelworks.data.clean.recipe;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.recipe.type.NearestName;
import org.steelworks.data.clean.filter.LanguageIdScoreFilter;
import org.steelworks.data.clean.filter.LanguageIdScoreFilter.Language;
import org.steelworks.text.fasttext.FastTextClassifier;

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
                LanguageIdModels::createFilter);
    }

    private static LanguageIdScoreFilter createFilter(Arguments arguments) {
        Path file = arguments.findModelFile(
                "a fastText language identification model", "fasttext_model", "lid.176.bin", "lid.176.ftz");
        FastTextClassifier model = ModelFiles.loadFastText(file);
        List<String> languagesToKeep = arguments.names("lang");
        for (String language : languagesToKeep) {
            checkKnown(language, model.labels(), file);
        }
        return new LanguageIdScoreFilter(
                line -> model.predict(line)
                        .map(prediction -> new Language(prediction.label(), prediction.probability()))
                        .orElse(new Language("", 0)),
                languagesToKeep,
                arguments.getDouble("min_score"));
    }

    private static void checkKnown(String language, List<String> labels, Path file) {
        if (!labels.contains(language)) {
            throw new IllegalArgumentException("lang \"" + language + "\" is not a label of " + file
                    + ", so nothing would be kept by it; nearest is \"" + NearestName.atAnyDistance(language, labels)
                    + "\", it has " + labels.size() + ": "
                    + String.join(", ", labels.subList(0, Math.min(MAX_LISTED_LABELS, labels.size())))
                    + (labels.size() > MAX_LISTED_LABELS ? ", ..." : ""));
        }
    }
}

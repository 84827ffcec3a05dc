package org.steelworks.eval.classify;

import de.bwaldvogel.liblinear.Feature;
import de.bwaldvogel.liblinear.FeatureNode;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Converts texts to TF-IDF vectors of words, word prefixes and word pairs. */
final class TfIdf {
    /** Each character of a script without spaces is a word of its own. So is each symbol. */
    private static final Pattern WORD =
            Pattern.compile("[\\p{L}\\p{M}\\p{N}&&[^\\p{IsHan}\\p{IsHiragana}\\p{IsKatakana}"
                    + "\\p{IsThai}\\p{IsLao}\\p{IsKhmer}\\p{IsMyanmar}]]+|\\S");

    /** The prefix of a word replaces stemming, for any language. */
    private static final int PREFIX_LENGTH = 4;

    /** The feature that is always 1, whose weight is the intercept. LIBLINEAR counts features from 1. */
    private static final Feature CONSTANT = new FeatureNode(1, 1);

    private record Term(int index, double idf) {}

    private final Map<String, Term> vocabulary = new HashMap<>();

    /** Keeps the most frequent terms, apart from those in every text, such as the words of an instruction. */
    TfIdf(List<String> texts, int maxTerms) {
        Map<String, Integer> frequencies = new LinkedHashMap<>();
        texts.forEach(text -> termCounts(text).keySet().forEach(term -> frequencies.merge(term, 1, Integer::sum)));
        frequencies.entrySet().stream()
                .filter(term -> term.getValue() < texts.size())
                .sorted(Map.Entry.<String, Integer>comparingByValue().reversed())
                .limit(maxTerms)
                .forEachOrdered(term -> vocabulary.put(
                        term.getKey(),
                        new Term(features() + 1, 1 + StrictMath.log((1.0 + texts.size()) / (1 + term.getValue())))));
    }

    int features() {
        return vocabulary.size() + 1;
    }

    /** Returns the constant feature, followed by a unit vector with logarithmic term frequencies. */
    Feature[] vector(String text) {
        List<Feature> features = new ArrayList<>();
        termCounts(text).forEach((name, count) -> {
            Term term = vocabulary.get(name);
            if (term != null) {
                features.add(new FeatureNode(term.index(), (1 + StrictMath.log(count)) * term.idf()));
            }
        });
        double norm = Math.sqrt(features.stream()
                .mapToDouble(feature -> feature.getValue() * feature.getValue())
                .sum());
        features.forEach(feature -> feature.setValue(feature.getValue() / norm));
        features.add(CONSTANT);
        features.sort(Comparator.comparingInt(Feature::getIndex));
        return features.toArray(Feature[]::new);
    }

    private static Map<String, Integer> termCounts(String text) {
        Map<String, Integer> counts = new LinkedHashMap<>();
        Matcher words =
                WORD.matcher(Normalizer.normalize(text, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT));
        String previous = "";
        while (words.find()) {
            String word = words.group();
            counts.merge(word, 1, Integer::sum);
            counts.merge(previous + " " + word, 1, Integer::sum);
            if (word.length() >= PREFIX_LENGTH) {
                counts.merge(word.substring(0, PREFIX_LENGTH) + "-", 1, Integer::sum);
            }
            previous = word;
        }
        return counts;
    }
}

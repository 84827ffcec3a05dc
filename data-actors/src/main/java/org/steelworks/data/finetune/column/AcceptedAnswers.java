package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.RowValue;

/**
 * The answers that count as correct for one prompt.
 *
 * @param texts the references. The first one is what training teaches
 */
public record AcceptedAnswers(List<String> texts, Comparison comparison) {
    private static final Pattern ARTICLES = Pattern.compile("(?U)\\b(a|an|the)\\b");

    /** What two answers may differ in, apart from surrounding white space. */
    public enum Comparison {
        EXACT,
        /** A final {@code .0}. */
        CLASS,
        /** The order of the labels, and whether they are on lines, between commas or in a JSON list. */
        SET,
        /** Case, punctuation and English articles, as in SQuAD. */
        SQUAD
    }

    public AcceptedAnswers {
        texts = texts.stream().distinct().toList();
    }

    /** @param answer the row's answer as training teaches it */
    public static AcceptedAnswers of(String answer, JsonNode row, FieldMap fields, boolean isClass) {
        Optional<String> list = fields.answerColumn(FieldMap.ANY);
        if (list.isPresent()) {
            return new AcceptedAnswers(List.of(answer), Comparison.SQUAD).withColumns(List.of(list.get()), row);
        }
        boolean isSet = fields.answerColumn(FieldMap.SET).isPresent();
        return new AcceptedAnswers(
                List.of(answer), isSet ? Comparison.SET : isClass ? Comparison.CLASS : Comparison.EXACT);
    }

    /** Also accepts the texts in these columns of a row. */
    public AcceptedAnswers withColumns(List<String> columns, JsonNode row) {
        return with(columns.stream()
                .map(RowValue.of(row)::at)
                .filter(Objects::nonNull)
                .flatMap(value -> FieldMap.elements(value).stream())
                .toList());
    }

    public AcceptedAnswers with(List<String> more) {
        return new AcceptedAnswers(Stream.concat(texts.stream(), more.stream()).toList(), comparison);
    }

    public AcceptedAnswers map(UnaryOperator<String> change) {
        return new AcceptedAnswers(texts.stream().map(change).toList(), comparison);
    }

    /** Whether another row's answer to the same prompt is a further reference. Two different labels contradict each other. */
    public boolean isFreeText() {
        return comparison == Comparison.EXACT || comparison == Comparison.SQUAD;
    }

    public boolean accepts(String answer) {
        String given = answer.strip();
        return !given.isEmpty()
                && texts.stream().map(String::strip).anyMatch(text -> text.equals(given) || isEquivalent(text, given));
    }

    private boolean isEquivalent(String reference, String answer) {
        return switch (comparison) {
            case EXACT -> false;
            case CLASS ->
                LabelSpellings.withoutDecimalPoint(reference).equals(LabelSpellings.withoutDecimalPoint(answer));
            case SET -> labels(reference).equals(labels(answer));
            case SQUAD ->
                (!normalized(reference).isEmpty() && normalized(reference).equals(normalized(answer)))
                        || elements(answer).equals(texts);
        };
    }

    private static List<String> elements(String text) {
        return FieldMap.elements(RowValue.of(TextNode.valueOf(text)));
    }

    private static Set<String> labels(String text) {
        return elements(text).stream()
                .flatMap(element -> Stream.of(element.split("[\n,]")))
                .map(String::strip)
                .filter(label -> !label.isEmpty() && !label.equals(FieldMap.NONE))
                .collect(Collectors.toSet());
    }

    private static String normalized(String text) {
        return ARTICLES.matcher(text.toLowerCase(Locale.ROOT).replaceAll("\\p{Punct}", ""))
                .replaceAll(" ")
                .replaceAll("(?U)\\s+", " ")
                .strip();
    }
}

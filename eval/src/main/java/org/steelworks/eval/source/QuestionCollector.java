package org.steelworks.eval.source;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.data.finetune.column.LabelSpellings;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.text.chat.ChatMessage;

/** Keeps the first questions of a test set, and joins the rows that give further references. Not thread-safe. */
final class QuestionCollector {
    private final long limit;
    private final boolean joinsRows;
    private final boolean hasClasses;
    private final List<CustomExamples.Question> questions = new ArrayList<>();
    private final Map<List<ChatMessage>, Set<String>> references = new HashMap<>();
    private final LabelSpellings spellings = new LabelSpellings();
    private long available;
    private long joined;

    /** @param joinsRows false for a reward function, which sees one row at a time */
    QuestionCollector(long limit, boolean joinsRows, boolean hasClasses) {
        this.limit = limit;
        this.joinsRows = joinsRows;
        this.hasClasses = hasClasses;
    }

    void add(CustomExamples.Question question) {
        if (hasClasses) {
            spellings.add(question.expected());
        }
        boolean joinable = joinsRows
                && question.accepted().isFreeText()
                && question.pair().isEmpty()
                && question.conversation().tools() == null
                && !question.row().path("answer").isContainerNode();
        Set<String> known = joinable ? references.get(question.messages()) : null;
        if (known != null && known.addAll(question.accepted().texts())) {
            joined++;
        } else if (available++ < limit) {
            questions.add(question);
            if (joinable) {
                references.putIfAbsent(
                        question.messages(),
                        new LinkedHashSet<>(question.accepted().texts()));
            }
        }
    }

    List<CustomExamples.Question> questions() {
        return questions.stream()
                .map(question ->
                        question.accepting(List.copyOf(references.getOrDefault(question.messages(), Set.of()))))
                .toList();
    }

    long available() {
        return available;
    }

    List<String> notes() {
        List<String> notes = new ArrayList<>();
        if (joined > 0) {
            notes.add("rows that repeat a prompt with another answer count as further references: " + joined);
        }
        spellings.warning().ifPresent(notes::add);
        if (hasClasses
                && available > limit
                && questions.stream()
                                .map(CustomExamples.Question::expected)
                                .distinct()
                                .count()
                        == 1) {
            notes.add("warning: all rows within --limit have the class \""
                    + InputReport.escapeControlCharacters(questions.get(0).expected())
                    + "\", so the score says nothing about the others. Shuffle the file, or raise --limit");
        }
        return notes;
    }
}

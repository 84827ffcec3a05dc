package org.steelworks.eval.source;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.column.AcceptedAnswers;
import org.steelworks.data.finetune.column.AnswerColumn;
import org.steelworks.data.finetune.row.FieldMap;

/**
 * Spells the labels of a test set as a model has learnt them.
 *
 * @param classes the model's classes, or an empty list if it records none
 */
public record ModelLabels(CustomExamples examples, List<String> classes) {
    private List<String> names() {
        return examples.answerColumn().map(AnswerColumn::classNames).orElse(List.of());
    }

    /** Whether the model was trained on the numbers of classes that the data also names. */
    private boolean learntNumbers() {
        List<String> labels =
                classes.stream().flatMap(String::lines).map(String::strip).toList();
        return !names().isEmpty()
                && !names().containsAll(labels)
                && labels.stream().allMatch(label -> label.matches("-?[0-9]+(\\.0)?"));
    }

    /** The columns with which to read the model's training data. */
    public Map<FieldRole, String> trainingColumns(Map<FieldRole, String> userColumns) {
        Map<FieldRole, String> columns = new HashMap<>(userColumns);
        if (learntNumbers()) {
            columns.put(
                    FieldRole.ANSWER,
                    "{" + examples.answerColumn().orElseThrow().name() + FieldMap.NUMBER + "}");
        }
        return columns;
    }

    public CustomExamples respelled() {
        boolean learntNumbers = learntNumbers();
        boolean mayUseNumbers =
                classes.isEmpty() && !names().isEmpty() && names().stream().noneMatch(name -> name.matches("[0-9]+"));
        List<CustomExamples.Question> questions = new ArrayList<>();
        Map<AcceptedAnswers, String> spellings = new HashMap<>();
        for (CustomExamples.Question original : examples.questions()) {
            CustomExamples.Question question = learntNumbers ? original.expecting(numbers(original)) : original;
            if (mayUseNumbers) {
                question = question.accepting(List.of(numbers(question)));
            } else if (!question.accepted().isFreeText()) {
                String spelling = spellings.computeIfAbsent(question.accepted(), this::spelling);
                question = spelling.equals(question.expected()) ? question : question.expecting(spelling);
            }
            questions.add(question);
        }
        List<String> notes = new ArrayList<>(examples.notes());
        if (learntNumbers) {
            notes.add("the model was trained on the numbers of the classes, so it is scored on them");
        }
        return new CustomExamples(questions, examples.available(), notes, examples.answerColumn());
    }

    private String spelling(AcceptedAnswers accepted) {
        String own = accepted.texts().get(0);
        return classes.contains(own)
                ? own
                : classes.stream().filter(accepted::accepts).findFirst().orElse(own);
    }

    private String numbers(CustomExamples.Question question) {
        return question.expected()
                .lines()
                .map(label -> names().contains(label) ? String.valueOf(names().indexOf(label)) : label)
                .collect(Collectors.joining("\n"));
    }
}

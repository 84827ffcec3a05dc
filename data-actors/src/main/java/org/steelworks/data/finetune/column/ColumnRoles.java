package org.steelworks.data.finetune.column;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.data.finetune.row.Use;
import org.steelworks.text.chat.Turns;

/** The reading that is chosen for a table, and an account of every column in it. Immutable. */
public final class ColumnRoles {
    /** What the rows are read for. */
    public enum Purpose {
        TRAINING,
        /** Comparing a model's answers with the table's. */
        SCORING,
        /** Prompts for a reward function, which need no answer. */
        REWARD
    }

    private final TableProfile table;
    private final ContentColumns content;
    private final ColumnRule rule;
    private final Purpose purpose;
    private final Map<FieldRole, String> fields = new EnumMap<>(FieldRole.class);
    private final Map<Column, String> objections = new HashMap<>();
    private List<Column> answer = List.of();
    private Optional<Reading> runnerUp = Optional.empty();
    private boolean documents;

    private ColumnRoles(TableProfile table, Purpose purpose) {
        this.table = table;
        this.purpose = purpose;
        this.content = new ContentColumns(table);
        this.rule = new ColumnRule(table, content, purpose == Purpose.SCORING);
    }

    /**
     * Chooses the best-supported reading.
     *
     * @param given the columns that the user named. An empty answer asks for documents
     * @param standard the fields that a standard format uses, or an empty map if the rows have no such format
     * @throws IllegalArgumentException if two readings tie
     */
    public static ColumnRoles choose(
            TableProfile table, Map<FieldRole, String> given, Map<String, Use> standard, Purpose purpose) {
        if (table.isTableInOneRow()) {
            throw new IllegalArgumentException(
                    "the data is one JSON object that holds a whole table: write one object for each row, as pandas"
                            + " does with to_json(orient=\"records\")");
        }
        ColumnRoles roles = new ColumnRoles(table, purpose);
        roles.fields.putAll(given);
        if (purpose != Purpose.REWARD
                && "".equals(given.get(FieldRole.ANSWER))
                && given.containsKey(FieldRole.PROMPT)) {
            if (table.at(new FieldMap(given).columns().get(FieldRole.PROMPT)).isEmpty()) {
                throw new IllegalArgumentException(InputReport.escapeControlCharacters("the data has no column "
                        + given.get(FieldRole.PROMPT) + " with the text of the documents; its columns are "
                        + table.columns().stream().map(Column::name).collect(Collectors.joining(", "))
                        + ". Name one of them with --text-field"));
            }
            roles.documents = true;
        } else if (!standard.isEmpty() && !(given.isEmpty() && roles.contradicts(standard))) {
            roles.keepStandard(standard);
        } else {
            roles.infer();
            roles.keepWholeInputOut();
        }
        roles.completeAnswer();
        return roles;
    }

    private List<Column> usedAs(Map<String, Use> uses, Use... wanted) {
        return table.at(uses.keySet().stream()
                .filter(field -> List.of(wanted).contains(uses.get(field)))
                .toList());
    }

    private static boolean isQuestionAndAnswer(Map<String, Use> uses) {
        return !uses.containsValue(Use.ROLE) && !uses.containsValue(Use.CHOSEN) && !uses.containsValue(Use.LABEL);
    }

    /** Whether standard names are a coincidence, or omit a part of the task. */
    private boolean contradicts(Map<String, Use> standard) {
        List<Column> used = table.at(standard.keySet());
        boolean asksNothing = usedAs(standard, Use.PROMPT).stream()
                .allMatch(column -> column.isConstant() || column.isClass() || PromptRule.isMetadata(column));
        return isQuestionAndAnswer(standard)
                && content.list().stream()
                        .filter(column -> !used.contains(column) && !column.isSparse(PromptRule.MAX_EMPTY_SHARE))
                        .anyMatch(column -> (column.hint() == NameHint.OPTIONS
                                        || (column.hint() == NameHint.PASSAGE
                                                && !NameHint.isIdentifier(column.name())
                                                && !column.name().equals("context")))
                                || (asksNothing && column.isProse() && !column.isConstant())
                                || (column.declared() == Column.Declared.CLASSES && column.hint() == NameHint.LABEL));
    }

    private void keepStandard(Map<String, Use> standard) {
        answer = isQuestionAndAnswer(standard) ? usedAs(standard, Use.ANSWER, Use.KEY) : List.of();
        if (fields.isEmpty() && !answer.isEmpty()) {
            runnerUp = rule.readings().stream()
                    .filter(reading -> reading.answer().size() == 1
                            && !answer.containsAll(reading.answer())
                            && content.list().containsAll(reading.answer())
                            && reading.answer().get(0).hint().namesAnswer())
                    .findFirst();
        }
        if (!standard.containsValue(Use.ROLE) && !fields.containsKey(FieldRole.PROMPT)) {
            addPassages(standard);
        }
    }

    /** Adds the long texts that the standard format would leave out of the prompt. */
    private void addPassages(Map<String, Use> standard) {
        List<Column> questions = usedAs(standard, Use.PROMPT);
        List<Column> used =
                usedAs(standard, EnumSet.complementOf(EnumSet.of(Use.REWARD)).toArray(Use[]::new));
        if (questions.stream().anyMatch(column -> column.type().isContainer() && !isInput(column))) {
            // A template would turn a list of turns into one text.
            return;
        }
        PassageRule passageRule =
                new PassageRule(questions, usedAs(standard, Use.ANSWER, Use.KEY, Use.CHOSEN, Use.REJECTED));
        List<Column> passages = new ArrayList<>();
        for (Column column : content.list()) {
            if (!used.contains(column) && PassageRule.isLongText(column)) {
                passageRule
                        .objection(column)
                        .ifPresentOrElse(reason -> objections.put(column, reason), () -> passages.add(column));
            }
        }
        List<Column> full = passages.stream()
                .filter(column -> !column.isSparse(PromptRule.MAX_EMPTY_SHARE))
                .toList();
        if (!full.isEmpty()) {
            // The reader adds an input by itself, and allows it to be empty.
            List<Column> prompt = table.columns().stream()
                    .filter(column -> full.contains(column) || (questions.contains(column) && !isInput(column)))
                    .toList();
            fields.putAll(new Reading(prompt, List.of(), 0).fields());
        }
        if (questions.stream().noneMatch(ColumnRoles::isInput)) {
            passages.stream()
                    .filter(column ->
                            !full.contains(column) && !column.isNested() && PassageRule.isNamedAsMaterial(column))
                    .findFirst()
                    .ifPresent(column -> fields.putIfAbsent(FieldRole.INPUT, column.name()));
        }
    }

    private static boolean isInput(Column column) {
        return Turns.INPUT_FIELDS.stream().anyMatch(name -> FieldMap.overlap(name, column.name()));
    }

    private void infer() {
        Map<FieldRole, List<String>> given = new FieldMap(fields).columns();
        if (given.containsKey(FieldRole.ANSWER)) {
            answer = table.at(given.get(FieldRole.ANSWER));
            List<Column> prompt = new PromptRule(content, answer).columns();
            if (!prompt.isEmpty()) {
                new Reading(prompt, answer, 0).fields().forEach(fields::putIfAbsent);
            }
            return;
        }
        List<Column> prompt = table.at(given.getOrDefault(FieldRole.PROMPT, List.of()));
        List<Reading> readings = rule.readings().stream()
                .filter(reading -> given.isEmpty()
                        || (!reading.answer().isEmpty() && Collections.disjoint(reading.answer(), prompt)))
                .toList();
        if (readings.isEmpty() || (given.isEmpty() && isMalformed(readings.get(0)))) {
            // The row reader reports what the rows lack.
            return;
        }
        Reading best = rule.withPrompt(readings.get(0));
        runnerUp = readings.stream()
                .skip(1)
                .filter(other -> ColumnRule.isClose(best, other)
                        && (purpose == Purpose.TRAINING || !other.answer().isEmpty()))
                .findFirst();
        if (purpose != Purpose.REWARD && runnerUp.isPresent() && ColumnRule.isTie(best, runnerUp.get())) {
            throw new IllegalArgumentException("two columns could equally well be the answer: give " + best.options()
                    + ", or " + rule.withPrompt(runnerUp.get()).options());
        }
        answer = best.answer();
        if (answer.isEmpty() && best.prompt().get(0).type() == CellType.MESSAGES) {
            fields.put(FieldRole.MESSAGES, best.prompt().get(0).name());
        } else {
            best.fields().forEach(fields::putIfAbsent);
            documents = answer.isEmpty() && purpose != Purpose.REWARD;
        }
    }

    /** The reader would add all of an object {@code context}, even if the prompt takes only some of its members. */
    private void keepWholeInputOut() {
        if (table.at(new FieldMap(fields).columns().getOrDefault(FieldRole.PROMPT, List.of())).stream()
                .anyMatch(column -> isInput(column) && column.name().contains("."))) {
            fields.putIfAbsent(FieldRole.INPUT, "");
        }
    }

    /** Whether the rows are broken conversations or questions without answers, which must not pass as another task. */
    private boolean isMalformed(Reading best) {
        return table.at(Turns.MESSAGE_LIST_FIELDS).stream()
                        .anyMatch(column -> best.answer().isEmpty()
                                || column.type() == CellType.MESSAGES
                                || column.type() == CellType.STRUCTURE)
                || (best.answer().isEmpty() && table.at(Turns.QUESTION_FIELDS).containsAll(best.prompt()));
    }

    private void completeAnswer() {
        if (answer.size() != 1 || purpose == Purpose.REWARD) {
            return;
        }
        Column column = answer.get(0);
        if (!Reading.listFormat(column).isEmpty()
                && fields.getOrDefault(FieldRole.ANSWER, column.name()).equals(column.name())) {
            fields.put(FieldRole.ANSWER, "{" + column.name() + Reading.listFormat(column) + "}");
        }
        // The reader would skip the rows whose "label" is false, although that only repeats their class.
        if (table.at(List.of("label")).stream()
                .anyMatch(label -> !label.equals(column) && !label.isNumber() && label.determines(column))) {
            fields.put(FieldRole.LABEL, "");
        }
    }

    /** The value for {@code data.fields}. For documents, the prompt names their text. */
    public Map<FieldRole, String> fields() {
        return new EnumMap<>(fields);
    }

    public boolean isDocuments() {
        return documents;
    }

    /** The column of the answer, unless there are several or none. */
    public Optional<AnswerColumn> answerColumn() {
        if (answer.size() != 1) {
            return Optional.empty();
        }
        Column column = answer.get(0);
        boolean unlabelled = column.isEmpty()
                || (column.hint() != NameHint.ANSWER && column.texts().allMatch(text -> text.matches("-1(\\.0)?")));
        List<String> references = content.list().stream()
                .filter(other -> !other.equals(column) && !column.isClass() && isFurtherReference(other, column))
                .map(Column::name)
                .toList();
        return Optional.of(new AnswerColumn(
                column.name(),
                column.isClass()
                        || (!column.isProse() && (column.hint() == NameHint.LABEL || column.hint() == NameHint.CLASS)),
                unlabelled,
                table.classNames(column),
                references));
    }

    private static boolean isFurtherReference(Column other, Column answer) {
        return answer.hint() == NameHint.ANSWER
                && (other.name()
                                .replaceFirst("[ _]?[0-9]$", "")
                                .equals(answer.name().replaceFirst("[ _]?[0-9]$", ""))
                        || Reading.listFormat(other).equals(FieldMap.ANY)
                        || other.name().matches("(answer[._])?aliases"));
    }

    /**
     * Accounts for each column, and names a close runner-up.
     *
     * @param uses the fields that reading the sample with {@link #fields} has used
     */
    public RoleReport describe(Map<String, Use> uses) {
        PromptRule prompt = new PromptRule(content, answer);
        List<Column> mapped = table.at(new FieldMap(fields).columns().getOrDefault(FieldRole.PROMPT, List.of()));
        Map<String, String> roles = new LinkedHashMap<>();
        for (Column column : table.columns()) {
            String role = uses.entrySet().stream()
                    .filter(use -> use.getValue() != Use.ROLE && FieldMap.overlap(use.getKey(), column.name()))
                    .map(use -> use.getValue().description())
                    .distinct()
                    .collect(Collectors.joining(", "));
            if (answer.contains(column)) {
                role = "answer" + describeAnswer(column);
            } else if (mapped.contains(column)) {
                role = documents ? "text of the documents" : "prompt";
            } else if (role.isEmpty()) {
                role = RoleReport.UNUSED + " ("
                        + Optional.ofNullable(objections.get(column))
                                .or(() -> prompt.exclusion(column))
                                .orElse(documents ? "metadata" : "not a part of this task")
                        + ")";
            } else if (column.type() == CellType.MESSAGES) {
                role = "messages";
            }
            roles.put(column.name(), role);
        }
        return new RoleReport(roles, runnerUp.map(rule::withPrompt).map(Reading::options));
    }

    private static String describeAnswer(Column column) {
        if (Reading.listFormat(column).equals(FieldMap.ANY)) {
            return " (a list of accepted answers)";
        }
        return column.isClass()
                ? " (" + (column.type() == CellType.LIST ? "sets of " : "") + column.distinctItems()
                        + " classes in the sample)"
                : "";
    }
}

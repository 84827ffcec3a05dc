package org.steelworks.data.finetune.column;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Separates the columns that carry content from indexes, identifiers and constants. Immutable. */
final class ContentColumns {
    private static final String INDEX = "a row number or an identifier";

    private final TableProfile table;
    private final Map<Column, String> excluded = new HashMap<>();
    private final List<Column> columns;
    private final List<Column> annotatedCopies;

    ContentColumns(TableProfile table) {
        this.table = table;
        for (Column column : table.columns()) {
            if (column.isEmpty()) {
                excluded.put(column, "empty");
            } else if (isNamedIndex(column)) {
                excluded.put(column, INDEX);
            }
        }
        // In a table of one row, all columns are constant.
        if (remaining().stream()
                .anyMatch(column -> !column.isConstant() && !column.hint().namesAnswer())) {
            remaining().stream()
                    .filter(Column::isConstant)
                    .forEach(column -> excluded.put(column, "the same in every row"));
        }
        for (Column column : remaining()) {
            if (isUnnamedIndex(column, remaining())) {
                excluded.put(column, INDEX);
            }
        }
        this.columns = remaining();
        this.annotatedCopies = columns.stream()
                .filter(column -> columns.stream()
                        .anyMatch(plain -> plain.isProse() && NameHint.annotates(column.name(), plain.name())))
                .toList();
    }

    private List<Column> remaining() {
        return table.columns().stream()
                .filter(column -> !excluded.containsKey(column))
                .toList();
    }

    private boolean isNamedIndex(Column column) {
        String name = column.name();
        // A column "id" with sentences is Indonesian.
        if (column.isProse() || column.declared() == Column.Declared.CLASSES) {
            return false;
        }
        if (NameHint.isIdentifier(name)) {
            boolean numbersClasses = column.hint() == NameHint.LABEL
                    || column.hint() == NameHint.CLASS
                    || (column.isClass() && !NameHint.isIdentifier(NameHint.stem(name)));
            return !numbersClasses;
        }
        // pandas leaves the header of its index empty.
        boolean isUnnamed = name.isBlank()
                || (name.equals("column 1")
                        && !table.columns().stream()
                                .allMatch(other -> other.name().startsWith("column ")));
        return isUnnamed
                || (column.declared() == Column.Declared.INDEX && !column.hint().namesAnswer());
    }

    private boolean isUnnamedIndex(Column column, List<Column> content) {
        if (!column.isUnique()
                || column.isConstant()
                || column.hint().namesAnswer()
                || column.hint().namesPrompt()
                || column.hint() == NameHint.DOCUMENT) {
            return false;
        }
        Optional<Column> text = content.stream().filter(Column::isProse).findFirst();
        boolean countsRows = column.type() == CellType.INTEGER && column.range() <= 2 * table.rows();
        if (text.isEmpty()) {
            return countsRows && content.size() > 2;
        }
        if (column.position() < text.get().position()) {
            boolean isOnlyPrompt = content.size() == 2 && text.get().hint().namesAnswer();
            boolean leads = content.stream()
                    .noneMatch(other ->
                            other.position() < column.position() && other.type() == CellType.TEXT && !other.isClass());
            return !isOnlyPrompt
                    && (column.type() == CellType.KEY || countsRows || (leads && column.type() == CellType.INTEGER));
        }
        return (column.type() == CellType.KEY || countsRows) && !column.occursIn(text.get());
    }

    List<Column> list() {
        return columns;
    }

    /** Says why a column carries no content. */
    Optional<String> exclusion(Column column) {
        return Optional.ofNullable(excluded.get(column));
    }

    /** Whether a column repeats another one's text with annotations, such as the slots of an utterance. */
    boolean isAnnotatedCopy(Column column) {
        return annotatedCopies.contains(column);
    }

    /** The column that a prompt cannot do without: the longest full text that varies. */
    Optional<Column> mainText(List<Column> answer) {
        return columns.stream()
                .filter(column -> !answer.contains(column))
                .max(Comparator.comparing((Column column) -> !column.isSparse(0.25))
                        .thenComparing(column -> column.hint() != NameHint.EXPLANATION
                                && column.hint() != NameHint.OPTIONS
                                && !column.hint().namesAnswer()
                                && !isAnnotatedCopy(column))
                        .thenComparing(column -> column.type() == CellType.TEXT || column.isProse())
                        .thenComparing(column -> !column.hasFewValues())
                        .thenComparing(column -> column.type() == CellType.TEXT)
                        .thenComparing(column -> column.hint() == NameHint.QUESTION)
                        .thenComparingDouble(Column::words));
    }
}

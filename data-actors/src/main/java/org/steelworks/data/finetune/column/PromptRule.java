package org.steelworks.data.finetune.column;

import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Decides which columns belong in the prompt, once the answer is known. */
final class PromptRule {
    /** A row with an empty cell in a prompt's column is invalid, so a sparser column would cost too many rows. */
    static final double MAX_EMPTY_SHARE = 0.05;

    private static final int MAX_POLARITIES = 5;

    private static final Pattern PARENT =
            Pattern.compile("scenario|(coarse|parent|super)(_?(class|type|intent))?|场景|大类");

    private final ContentColumns content;
    private final List<Column> answers;
    private final Optional<Column> mainText;

    PromptRule(ContentColumns content, List<Column> answers) {
        this.content = content;
        this.answers = answers;
        this.mainText = content.mainText(answers);
    }

    List<Column> columns() {
        return content.list().stream()
                .filter(column -> !answers.contains(column) && exclusion(column).isEmpty())
                .toList();
    }

    /** Says why a column stays out of the prompt. */
    Optional<String> exclusion(Column column) {
        if (content.exclusion(column).isPresent()
                || mainText.isEmpty()
                || mainText.get().equals(column)) {
            return content.exclusion(column);
        }
        Column text = mainText.get();
        if (column.isSparse(MAX_EMPTY_SHARE)) {
            return Optional.of("empty in " + Math.round(100 * column.emptyShare()) + " % of the rows");
        }
        if (answers.stream().anyMatch(answer -> givesAway(column, answer, text))) {
            return Optional.of(PassageRule.GIVES_AWAY);
        }
        // A language or an author can say how to write the answer.
        boolean steers = column.hint() == NameHint.ORIGIN
                && column.isClass()
                && answers.stream().anyMatch(Column::isProse);
        if (steers || (column.hint().namesPrompt() && !NameHint.isIdentifier(column.name()))) {
            return Optional.empty();
        }
        if (isMetadata(column) && (text.isProse() || !(column.isNumber() || column.isClass()))) {
            return Optional.of("metadata");
        }
        if (answers.stream().anyMatch(answer -> isParentClass(column, answer, text))) {
            return Optional.of("a parent class of the answer");
        }
        return answers.stream().anyMatch(answer -> isAnnotation(column, answer, text))
                ? Optional.of(PassageRule.ANNOTATION)
                : Optional.empty();
    }

    static boolean isMetadata(Column column) {
        return column.type() == CellType.DATE
                || column.type() == CellType.LINK
                || ((column.hint().namesMetadata() || NameHint.isIdentifier(column.name()))
                        && !(column.type() == CellType.TEXT && column.words() > 7));
    }

    private static boolean givesAway(Column column, Column answer, Column text) {
        if (column.hint() == NameHint.EXPLANATION || PassageRule.isSolution(column, text, answer)) {
            return true;
        }
        if (answer.isClass()) {
            // In a table of features without a text, one feature may well decide the class.
            return text.isProse()
                    ? column.determines(answer)
                            || answer.determines(column)
                            || (column.isNumber() && column.predicts(answer))
                    : column.determines(answer) && answer.determines(column);
        }
        String object = answer.name().substring(0, answer.name().lastIndexOf('.') + 1);
        return (column.hint() == NameHint.ANSWER && !answer.isNumber())
                || (!object.isEmpty()
                        && column.name().startsWith(object)
                        && !text.name().startsWith(object))
                || (!column.hint().namesPrompt() && answer.occursIn(column) && text.occursIn(column));
    }

    /**
     * Whether a class is a part of the label. An aspect or a target that the text names is a part of the question, even
     * if it has only some of the labels.
     */
    private static boolean isParentClass(Column column, Column answer, Column text) {
        if (!text.isProse()
                || !column.isClass()
                || !answer.isClass()
                || column.hint().namesAnswer()) {
            return false;
        }
        boolean isAspect = answer.distinctItems() <= MAX_POLARITIES && column.occursIn(text);
        return PARENT.matcher(NameHint.stem(column.name())).matches()
                || (answer.distinctItems() > 2 && !column.isNumber() && !isAspect && column.narrows(answer));
    }

    /** Whether a column was added to the example afterwards, so that a new prompt would not have it. */
    private boolean isAnnotation(Column column, Column answer, Column text) {
        if (column.hint() == NameHint.LABEL
                || content.isAnnotatedCopy(column)
                || (column.hint().namesAnswer() && !column.isProse())) {
            return true;
        }
        if (!text.isProse()) {
            return false;
        }
        boolean followsAnswer = column.position() > answer.position();
        if (column.isProse() && column.type() == CellType.TEXT) {
            return followsAnswer
                    && answer.isProse()
                    && answer.position() > text.position()
                    && column.hint() != NameHint.DOCUMENT
                    && !(text.isQuestion() && PassageRule.isNamedAsMaterial(column));
        }
        if (column.type() == CellType.LIST && !column.listsTexts()) {
            return column.position() > text.position()
                    && NameHint.isIdentifier(column.name().replaceFirst("s$", ""));
        }
        if (column.isNumber()) {
            return content.list().stream().anyMatch(other -> other.position() > answer.position())
                    || (column.type() == CellType.INTEGER && column.isUnique());
        }
        return followsAnswer
                && column.hint() != NameHint.TITLE
                && (column.isClass() || column.position() > text.position());
    }
}

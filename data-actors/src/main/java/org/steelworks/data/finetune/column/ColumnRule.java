package org.steelworks.data.finetune.column;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Ranks the readings of a table by how well its profile supports them. The constants are the ranking. */
final class ColumnRule {
    private static final int DECLARED_CLASS = 73;
    private static final int NUMBERED_LABELS = 72;
    private static final int LABEL = 70;
    private static final int NAMED_ANSWER = 60;
    private static final int NAMED_CLASS = 55;
    private static final int QUALIFIED_ANSWER = 54;
    private static final int TAGS_BESIDE_ANSWER = 53;
    private static final int CORPUS = 50;
    private static final int EXTRACTED_FIELDS = 45;
    private static final int SCORE = 44;
    private static final int ANSWER_BEFORE_TEXT = 43;
    private static final int CLASS = 40;
    private static final int UNCERTAIN_LABEL = 37;
    private static final int TITLED_DOCUMENTS = 36;
    private static final int SHORTER_TEXTS = 33;
    private static final int LAST_COLUMN = 30;
    private static final int HEADINGS = 29;
    private static final int ORIGIN_OF_SHORT_TEXT = 28;
    private static final int OTHER_COLUMN = 25;
    private static final int RARE_TAGS = 21;
    private static final int DOCUMENTS = 20;
    private static final int METADATA = 10;
    private static final int SHORT_DOCUMENTS = 5;

    /** A reading within this distance of the best one is worth naming. */
    private static final int CLOSE = 25;

    private static final int DOCUMENT_WORDS = 50;

    /** An empty list is a valid set of labels, but a task rarely has it in more than this share of its rows. */
    private static final double MAX_BLANK_SHARE = 0.8;

    private final TableProfile table;
    private final ContentColumns content;
    private final boolean scoring;

    /** @param scoring whether the rows are a test set, which may hold only one class */
    ColumnRule(TableProfile table, ContentColumns content, boolean scoring) {
        this.table = table;
        this.content = content;
        this.scoring = scoring;
    }

    /** All readings, the best first. A class that the table has both as a code and as a name is read as the name. */
    List<Reading> readings() {
        List<Reading> readings = new ArrayList<>();
        for (Column column : table.columns()) {
            List<Column> answer = List.of(mostReadable(column));
            content.mainText(answer)
                    .map(text -> Math.min(support(column, text), maxSupport(column, text)))
                    .filter(support -> support > 0)
                    .ifPresent(support -> readings.add(new Reading(List.of(), answer, support)));
        }
        severalAnswers().ifPresent(readings::add);
        content.mainText(List.of())
                .ifPresent(text -> readings.add(new Reading(List.of(text), List.of(), documentSupport(text))));
        readings.sort(Comparator.comparingInt(Reading::support).reversed());
        Set<List<Column>> seen = new HashSet<>();
        return readings.stream().filter(reading -> seen.add(reading.answer())).toList();
    }

    /** Adds the prompt. Finding it compares all columns, so only the readings that are shown get one. */
    Reading withPrompt(Reading reading) {
        return reading.answer().isEmpty()
                ? reading
                : new Reading(new PromptRule(content, reading.answer()).columns(), reading.answer(), reading.support());
    }

    static boolean isClose(Reading best, Reading other) {
        return best.support() - other.support() <= CLOSE
                && (other.support() >= DOCUMENTS || other.answer().stream().anyMatch(Column::isClass));
    }

    /** Whether two unrelated classes are equally well supported. Texts of equal support keep their order. */
    static boolean isTie(Reading best, Reading other) {
        return best.support() == other.support()
                && best.support() >= CLASS
                && Stream.of(best, other)
                        .allMatch(reading -> reading.answer().size() == 1
                                && reading.answer().get(0).isClass())
                && !best.answer().get(0).determines(other.answer().get(0))
                && !other.answer().get(0).determines(best.answer().get(0));
    }

    private Column mostReadable(Column column) {
        // A small test file may show too few rows of each class for the profile to match the two.
        for (Column other : content.list()) {
            if (column.hint().namesAnswer()
                    && column.hint() != NameHint.ANSWER
                    && NameHint.spellsOut(other.name(), column.name())
                    && !other.isSparse(0.5)
                    && !content.mainText(List.of()).orElseThrow().equals(other)
                    && (column.isNumber() || !other.isProse())) {
                return other;
            }
        }
        if (!column.isClass() || !column.isNumber() || content.exclusion(column).isPresent()) {
            return column;
        }
        return content.list().stream()
                .filter(other -> !other.isNumber()
                        && other.isClass()
                        && !other.hint().namesMetadata()
                        && other.emptyShare() <= column.emptyShare()
                        && !content.mainText(List.of()).orElseThrow().equals(other)
                        && column.determines(other)
                        && other.determines(column))
                .max(Comparator.comparing(other -> other.hint().namesAnswer()))
                .orElse(column);
    }

    /** Limits the support of tags and headings, which have the names of labels but only describe a text. */
    private int maxSupport(Column column, Column text) {
        if (column.declared() == Column.Declared.CLASSES || column.isEmpty()) {
            return Integer.MAX_VALUE;
        }
        boolean isTags = (column.hint() == NameHint.LABEL || column.hint() == NameHint.CLASS)
                && (column.type() == CellType.LIST
                        || NameHint.stem(column.name()).matches("(.*_)?tags?"));
        if ((isTags && column.isSparse(0.25))
                || (column.hint() == NameHint.CLASS && column.blankShare() > MAX_BLANK_SHARE)) {
            return RARE_TAGS;
        }
        if (isHeadings(column, text)) {
            return HEADINGS;
        }
        return isTags && text.isQuestion() ? TAGS_BESIDE_ANSWER : Integer.MAX_VALUE;
    }

    /** Whether a list names each passage of another list. Without another possible answer, that is the task. */
    private boolean isHeadings(Column column, Column text) {
        return column.listsTexts()
                && !PassageRule.isLongText(column)
                && column.hint() != NameHint.ANSWER
                && content.list().stream()
                        .filter(passages -> PassageRule.isLongText(passages) && column.isParallelTo(passages))
                        .anyMatch(passages -> content.list().stream()
                                .filter(other -> other.type() == CellType.TEXT && !PromptRule.isMetadata(other))
                                .filter(other -> other.position() > passages.position()
                                        || other.hint().namesAnswer())
                                .anyMatch(other ->
                                        other.isClass() ? text.isQuestion() : other.isProse() && !other.isQuestion()));
    }

    private int support(Column column, Column text) {
        boolean isLabel = column.hint() == NameHint.LABEL || column.declared() == Column.Declared.CLASSES;
        if (content.exclusion(column).isPresent() || column.isSparse(0.5)) {
            // Such a column is still chosen, so that its missing or constant labels are reported.
            boolean answersQuestion = column.hint() == NameHint.ANSWER
                    && text.hint() == NameHint.QUESTION
                    && (column.isConstant() || column.isEmpty());
            if (isLabel
                    || answersQuestion
                    || (column.hint().namesAnswer() && content.exclusion(column).isEmpty())) {
                return UNCERTAIN_LABEL;
            }
            boolean mayAnswer = column.isConstant()
                    && !PromptRule.isMetadata(column)
                    && (scoring || column.hint() == NameHint.ANSWER);
            return mayAnswer
                            || (content.exclusion(column).isEmpty()
                                    && column.isClass()
                                    && !PromptRule.isMetadata(column))
                    ? DOCUMENTS + 1
                    : 0;
        }
        int bareName = NameHint.stem(column.name()).contains("_") ? 0 : 1;
        if (column.declared() == Column.Declared.CLASSES && !column.hint().namesMetadata()) {
            return DECLARED_CLASS + (column.hint().namesAnswer() ? 1 + bareName : 0);
        }
        return switch (column.hint()) {
            case LABEL -> LABEL + bareName;
            case ANSWER -> column.isClass() ? LABEL - 2 + bareName : supportOfNamedText(column, text, bareName > 0);
            case SCORE -> supportOfScore(column, text, bareName > 0);
            case CLASS ->
                column.isClass() || column.isNumber()
                        ? NAMED_CLASS + bareName
                        : column.position() > text.position() || (!column.isProse() && text.isProse())
                                ? UNCERTAIN_LABEL
                                : OTHER_COLUMN;
            default -> supportOfProfile(column, text);
        };
    }

    private int supportOfScore(Column column, Column text, boolean hasBareName) {
        if (column.isClass() || (column.isNumber() && hasBareName)) {
            return SCORE;
        }
        return text.hint() == NameHint.DOCUMENT && text.words() >= DOCUMENT_WORDS
                ? METADATA
                : supportOfProfile(column, text);
    }

    private static int supportOfNamedText(Column column, Column text, boolean hasBareName) {
        if (column.position() < text.position() && text.hint() == NameHint.DOCUMENT) {
            // A summary above a text is often its heading.
            return ANSWER_BEFORE_TEXT;
        }
        return hasBareName ? NAMED_ANSWER : QUALIFIED_ANSWER;
    }

    private int supportOfProfile(Column column, Column text) {
        List<Column> ordinary = content.list().stream()
                .filter(other -> !PromptRule.isMetadata(other) && !other.isSparse(0.5))
                .toList();
        if (PromptRule.isMetadata(column)) {
            if (column.isClass() && column.hint() == NameHint.ORIGIN && text.words() < DOCUMENT_WORDS) {
                return ORIGIN_OF_SHORT_TEXT;
            }
            return column.isClass() && column.hint() == NameHint.NONE
                    ? OTHER_COLUMN
                    : column.type() == CellType.LINK ? 0 : METADATA;
        }
        boolean isLast = ordinary.indexOf(column) == ordinary.size() - 1;
        if (column.isClass() && !column.hint().namesPrompt() && (isLast || column.hint() != NameHint.DOCUMENT)) {
            return CLASS + (isLast ? 2 : ordinary.indexOf(column) == 0 ? 1 : 0);
        }
        if (!ordinary.contains(text) && !text.isProse() && (column.isProse() || text.type() != CellType.TEXT)) {
            // Metadata alone is no prompt, but a date may ask for its event.
            return text.type() == CellType.DATE && text.position() < column.position() ? METADATA + 1 : 0;
        }
        if (text.position() > column.position() && (text.isNumber() || text.isSparse(0.25))) {
            return 0;
        }
        if ((text.isClass() && !text.hint().namesPrompt()) || column.isSparse(0.25)) {
            return METADATA;
        }
        // Lists and records after the last text usually annotate it.
        boolean endsTexts = ordinary.stream()
                .noneMatch(other -> other.position() > column.position()
                        && (other.type() == CellType.TEXT || other.isNumber())
                        && !other.isClass());
        boolean annotatesPair = column.type() == CellType.LIST
                && ordinary.stream()
                                .filter(other -> other.type() == CellType.TEXT)
                                .count()
                        >= 2;
        if (endsTexts && !annotatesPair && (isLast || ordinary.indexOf(column) > 0)) {
            return LAST_COLUMN;
        }
        return OTHER_COLUMN
                + (column.type() == CellType.TEXT && column.isProse() ? 1 + Math.min(1, ordinary.indexOf(column)) : 0);
    }

    /** Reads all short columns after a long text as one answer. */
    private Optional<Reading> severalAnswers() {
        List<Column> full = content.list().stream()
                .filter(column -> !column.isSparse(PromptRule.MAX_EMPTY_SHARE))
                .toList();
        if (full.isEmpty()) {
            return Optional.empty();
        }
        Column text = full.get(0);
        List<Column> rest = full.stream()
                .skip(1)
                .filter(column -> !PromptRule.isMetadata(column) || column.occursIn(text))
                .map(this::mostReadable)
                .distinct()
                .toList();
        if (rest.size() < 2
                || !text.isProse()
                || rest.stream()
                        .anyMatch(column -> 2 * column.characters() > text.characters()
                                || column.hint().namesPrompt())) {
            return Optional.empty();
        }
        if (rest.stream()
                .allMatch(column -> column.isClass()
                        && column.hint().namesAnswer()
                        && column.name().matches(".*[0-9]"))) {
            return Optional.of(new Reading(List.of(), rest, NUMBERED_LABELS));
        }
        boolean extracted = rest.stream().allMatch(column -> column.isClass() || column.occursIn(text));
        return Optional.of(new Reading(List.of(), rest, extracted ? EXTRACTED_FIELDS : SHORTER_TEXTS));
    }

    private int documentSupport(Column text) {
        List<Column> others =
                content.list().stream().filter(column -> !column.equals(text)).toList();
        boolean isLong = text.words() >= DOCUMENT_WORDS;
        boolean hasProvenance = others.stream().anyMatch(column -> column.type() == CellType.LINK)
                || others.stream().filter(PromptRule::isMetadata).count() >= 2;
        boolean isOnlyText = others.stream()
                .noneMatch(column ->
                        column.isProse() && !PromptRule.isMetadata(column) && column.hint() != NameHint.TITLE);
        if (isLong
                && hasProvenance
                && others.stream().noneMatch(column -> column.hint() == NameHint.ANSWER)
                && (isOnlyText || text.hint() == NameHint.DOCUMENT)) {
            return CORPUS;
        }
        if (text.hint() == NameHint.DOCUMENT
                && others.stream().anyMatch(column -> column.hint() == NameHint.TITLE)
                && others.stream()
                        .allMatch(column -> column.hint() == NameHint.TITLE
                                || (isLong && column.isClass())
                                || PromptRule.isMetadata(column))) {
            return TITLED_DOCUMENTS;
        }
        return isLong || text.hint() == NameHint.DOCUMENT ? DOCUMENTS : SHORT_DOCUMENTS;
    }
}

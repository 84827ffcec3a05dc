package org.steelworks.data.pack;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.steelworks.data.pack.RowLayout.Kind;

/** Decides from the first rows of a table, a matrix or a Megatron file what its rows are. */
final class RowLayoutRule {
    static final int PROBE_ROWS = 256;
    static final int PROBE_TOKENS = 1 << 20;

    /** Fewer documents can have one length by chance. */
    private static final int MIN_UNMARKED_ROWS = 3;
    /** Fewer blocks can have the same id at some position by chance. */
    private static final int MIN_UNMARKED_BLOCKS = 8;
    /** Nobody trains on shorter blocks. */
    private static final int MIN_UNMARKED_WIDTH = 32;

    private final List<int[]> rows;
    /** The rows without the last one, which may be a remainder. */
    private final List<int[]> full;

    private final TokenMarks marks;
    private final int width;

    /** How an id repeats at the ends of rows. */
    private record Padding(int id, int rows, int longestRun) {
        Padding plus(Padding other) {
            return new Padding(id, rows + other.rows, Math.max(longestRun, other.longestRun));
        }
    }

    private RowLayoutRule(List<int[]> rows, TokenMarks marks) {
        this.rows = rows;
        this.full = rows.size() > 2 ? rows.subList(0, rows.size() - 1) : rows;
        this.marks = marks;
        this.width = rows.stream().mapToInt(row -> row.length).max().orElse(0);
    }

    /** @param rows rows that are not empty */
    static RowLayout decide(List<int[]> rows, TokenMarks marks) {
        return rows.size() < 2 ? RowLayout.documents(marks) : new RowLayoutRule(rows, marks).decide();
    }

    private RowLayout decide() {
        long wide = count(row -> row.length == width);
        boolean oneLength = wide == full.size();
        // A script that cuts its stream in batches leaves a remainder after each.
        OptionalInt separator = 10 * wide >= 9L * full.size() ? innerMark() : OptionalInt.empty();
        // A few blocks end with two end tokens by chance, and 0 is an ordinary token of many vocabularies.
        Optional<Padding> padding = padding(full);
        Optional<Padding> frequent = padding.filter(found -> 4 * found.rows() >= full.size()
                && found.longestRun() > 2
                && (oneLength || marks.special().contains(found.id())));
        if (frequent.isPresent()) {
            return layout(Kind.PADDED, frequent.get().id(), separator);
        }
        long open = count(row -> !marks.isEndOrPad(row[row.length - 1]));
        if (separator.isPresent() && 2 * open >= full.size()) {
            return layout(Kind.BLOCKS, marks.pad(), separator);
        }
        if (!oneLength) {
            return RowLayout.documents(marks);
        }
        boolean unmarked = rows.size() >= MIN_UNMARKED_ROWS
                && 10 * open >= 9L * full.size()
                && 2 * count(row -> marks.isMark(row[0])) < full.size()
                && padding.filter(this::isSpecial).isEmpty();
        if (unmarked && areIrregular()) {
            return layout(Kind.LIKELY_BLOCKS, marks.pad(), separator);
        }
        return padding(rows)
                .filter(this::isSpecial)
                .map(found -> layout(Kind.PADDED, found.id(), separator))
                .orElseGet(() -> layout(unmarked ? Kind.LIKELY_DOCUMENTS : Kind.DOCUMENTS, marks.pad(), separator));
    }

    private RowLayout layout(Kind kind, int pad, OptionalInt separator) {
        return new RowLayout(kind, width, pad, separator, marks);
    }

    private boolean isSpecial(Padding padding) {
        return marks.isEndOrPad(padding.id()) || marks.special().contains(padding.id());
    }

    private long count(Predicate<int[]> test) {
        return full.stream().filter(test).count();
    }

    /** The mark that separates documents inside rows. */
    private OptionalInt innerMark() {
        return IntStream.of(marks.eos(), marks.bos(), marks.pad())
                .distinct()
                .filter(mark -> rows.stream().anyMatch(row -> hasInside(row, mark)))
                .findFirst();
    }

    private boolean hasInside(int[] row, int mark) {
        int from = 0;
        int to = row.length;
        while (from < to && (marks.isMark(row[from]) || marks.mayPad(row[from]))) {
            from++;
        }
        while (from < to && (marks.isMark(row[to - 1]) || marks.mayPad(row[to - 1]))) {
            to--;
        }
        for (int i = from; i < to; i++) {
            if (row[i] == mark) {
                return true;
            }
        }
        return false;
    }

    /** The id that repeats at an end of the most rows. A single one may be a document's own mark. */
    private Optional<Padding> padding(List<int[]> candidates) {
        Map<Integer, Padding> byId = new TreeMap<>();
        for (int[] row : candidates) {
            int last = row[row.length - 1];
            int trailing = marks.mayPad(last) ? RowLayout.runBefore(row, 0, row.length, last) : 0;
            int leading = marks.mayPad(row[0]) ? RowLayout.runFrom(row, 0, row.length, row[0]) : 0;
            if (Math.max(leading, trailing) > 1) {
                int id = trailing >= leading ? last : row[0];
                byId.merge(id, new Padding(id, 1, Math.max(leading, trailing)), Padding::plus);
            }
        }
        return byId.values().stream().max(Comparator.comparingInt(Padding::rows));
    }

    /** Records of one length have some id at a fixed position, such as a separator. Blocks of a stream have none. */
    private boolean areIrregular() {
        if (rows.size() < MIN_UNMARKED_BLOCKS || width < MIN_UNMARKED_WIDTH) {
            return false;
        }
        int[] first = full.get(0);
        int[] agreeing = IntStream.range(0, width).toArray();
        for (int i = 1; i < full.size() && agreeing.length > 0; i++) {
            int[] row = full.get(i);
            agreeing =
                    Arrays.stream(agreeing).filter(at -> row[at] == first[at]).toArray();
        }
        return agreeing.length == 0;
    }
}

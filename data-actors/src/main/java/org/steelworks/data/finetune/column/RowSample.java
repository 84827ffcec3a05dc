package org.steelworks.data.finetune.column;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import org.steelworks.data.read.record.DeclaredColumns;
import org.steelworks.data.read.record.JsonRow;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.ReadingRules;

/** A seeded, uniform sample of bounded size. It covers all rows, because files are often sorted. Not thread-safe. */
public final class RowSample {
    private static final int MAX_ROWS = 2_000;
    private static final long MAX_BYTES = 8 << 20;

    /** Fewer rows show no classes, so this many are kept even if they are long. */
    private static final int MIN_ROWS = 20;

    private record Entry(double rank, RawLine line, DeclaredColumns declared) {}

    private final PriorityQueue<Entry> kept = new PriorityQueue<>(Comparator.comparingDouble(Entry::rank));
    private final SplittableRandom random = new SplittableRandom(0);
    private double minRank;
    private long bytes;
    private long rows;

    /** @param declared supplies what the row's file declares */
    public void add(RawLine line, Supplier<DeclaredColumns> declared) {
        rows++;
        double rank = random.nextDouble();
        if (rank >= minRank) {
            kept.add(new Entry(rank, line, declared.get()));
            bytes += line.bytes().length;
        }
        while (kept.size() > MAX_ROWS || (bytes > MAX_BYTES && kept.size() > MIN_ROWS)) {
            Entry dropped = kept.remove();
            bytes -= dropped.line().bytes().length;
            minRank = dropped.rank();
        }
    }

    /** Up to {@code limit} of the rows, as they are stored. */
    public List<RawLine> lines(int limit) {
        return kept.stream().limit(limit).map(Entry::line).toList();
    }

    public TableProfile profile() {
        List<JsonNode> objects = kept.stream()
                .map(entry -> JsonRow.of(entry.declared().withClassNames(entry.line()), ReadingRules.CORRECTED)
                        .object())
                .filter(Objects::nonNull)
                .toList();
        return new TableProfile(
                objects, kept.isEmpty() ? DeclaredColumns.NONE : kept.element().declared(), rows);
    }
}

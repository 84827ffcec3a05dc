package org.steelworks.data.finetune.example;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Decides which examples are held out, so that no held-out prompt is trained on. */
final class HoldOutRule {
    static final int MIN_EXAMPLES = 10;

    private static final double HELD_OUT_FRACTION = 0.15;
    private static final int MIN_HELD_OUT = 3;

    /** The maximum number of held-out prompts, which limits evaluation time. */
    private static final int MAX_HELD_OUT = 200;

    /**
     * An example's hashes and its byte range in a file.
     *
     * @param questionHash the hash of the first question
     * @param promptHash the hash of all messages before the last answer
     * @param contentHash the hash of the whole example
     */
    record Row(long questionHash, long promptHash, long contentHash, long offset, int bytes) {}

    /** The shuffled training and held-out examples, and the number of distinct prompts. */
    record Splits(List<Row> train, List<Row> heldOut, int distinctPrompts) {}

    private HoldOutRule() {}

    /** @param rows the deduplicated examples */
    static Splits split(Collection<Row> rows) {
        Map<Long, List<Row>> groups = grouped(rows, Row::questionHash);
        if (groups.size() < MIN_EXAMPLES) {
            // Too few distinct first questions: group by the full prompt, including the system prompt and later turns.
            groups = grouped(rows, Row::promptHash);
        }
        long targetGroups =
                Math.max(MIN_HELD_OUT, Math.min(MAX_HELD_OUT, Math.round(HELD_OUT_FRACTION * groups.size())));
        List<Row> train = new ArrayList<>();
        List<Row> heldOut = new ArrayList<>();
        List<Row> furtherAnswers = new ArrayList<>();
        for (List<Row> group : groups.values()) {
            // Holding out a very frequent question would remove too much training data.
            if (heldOut.size() < targetGroups && group.size() <= Math.max(1, rows.size() / MIN_EXAMPLES)) {
                heldOut.add(group.get(0));
                furtherAnswers.addAll(group.subList(1, group.size()));
            } else {
                train.addAll(group);
            }
        }
        // A short validation reads only the first rows, so every prompt comes once before any repeats.
        furtherAnswers.sort(Comparator.comparingLong(Row::contentHash));
        heldOut.addAll(furtherAnswers);
        train.sort(Comparator.comparingLong(Row::contentHash));
        return new Splits(train, heldOut, groups.size());
    }

    /**
     * Holds out the given rows, and leaves their prompts out of training. Both sets are shuffled, because a short
     * validation reads only the first rows.
     */
    static Splits withHeldOut(Collection<Row> rows, Collection<Row> heldOut) {
        Set<Long> prompts = grouped(heldOut, Row::promptHash).keySet();
        Comparator<Row> shuffled = Comparator.comparingLong(Row::contentHash);
        List<Row> train = rows.stream()
                .filter(row -> !prompts.contains(row.promptHash()))
                .sorted(shuffled)
                .toList();
        return new Splits(
                train,
                heldOut.stream().sorted(shuffled).toList(),
                grouped(train, Row::promptHash).size());
    }

    private static Map<Long, List<Row>> grouped(Collection<Row> rows, Function<Row, Long> key) {
        return rows.stream().collect(Collectors.groupingBy(key, TreeMap::new, Collectors.toList()));
    }
}

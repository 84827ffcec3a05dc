package org.steelworks.text.grammar;

import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * A grammar for one or more comma-separated entries with distinct keys: the items of a set, or the members of an
 * object. Keys are compared as {@link CanonicalJsonPrefix}. A byte is allowed only if it can still lead to a new key, so
 * generation never reaches a dead end.
 */
final class UniqueKeysGrammar {
    /** The budget cost of reading one byte of a key. */
    private static final int KEY_BYTE_COST = 20;

    /** A kind of entry: a JSON value that must be unique, and the grammar that follows it. */
    record Entry(Grammar key, Grammar rest) {}

    /** A partly consumed key. Its canonical text, {@code canonicalText}, is null once it is no longer tracked. */
    private record Prefix(Set<Position> positions, CanonicalJsonPrefix canonicalText) {
        static Prefix of(Entry entry) {
            return new Prefix(Position.start(entry.key), CanonicalJsonPrefix.EMPTY);
        }

        boolean isComplete() {
            return positions.contains(Position.END);
        }

        /**
         * Whether any one-byte extension of this prefix satisfies the predicate. Whitespace is skipped, because it is
         * never required.
         */
        boolean anyExtension(Predicate<Prefix> test) {
            BitSet edges = Position.byteRangeBoundaries(positions);
            for (int low = 0; low < Position.BYTE_VALUES; low = edges.nextSetBit(low + 1)) {
                Set<Position> after = Position.after(positions, low);
                for (int value = low; after != null && value < edges.nextSetBit(low + 1); value++) {
                    if (!canonicalText.isIgnoredWhitespace(value)
                            && test.test(new Prefix(after, canonicalText.append(value)))) {
                        return true;
                    }
                }
            }
            return false;
        }

        boolean canCompleteToUnusedKey(NavigableSet<String> usedKeys) {
            Set<Prefix> seen = new HashSet<>();
            Deque<Prefix> worklist = new ArrayDeque<>();
            Predicate<Prefix> visit = prefix -> {
                if (!isPrefixOfAny(prefix.canonicalText.text(), usedKeys)
                        || (prefix.isComplete() && !usedKeys.contains(prefix.canonicalText.text()))) {
                    return true;
                }
                if (seen.add(prefix)) {
                    worklist.push(prefix);
                }
                return false;
            };
            boolean found = visit.test(this);
            while (!found && !worklist.isEmpty()) {
                found = worklist.pop().anyExtension(visit);
            }
            return found;
        }
    }

    /** The state before the first entry, or after an entry. */
    private static final class BetweenEntries implements DynamicState {
        private final UniqueKeysGrammar grammar;
        private final NavigableSet<String> usedKeys;
        private final int hash;

        BetweenEntries(UniqueKeysGrammar grammar, NavigableSet<String> usedKeys) {
            this.grammar = grammar;
            this.usedKeys = usedKeys;
            this.hash = grammar.hashCode() + usedKeys.hashCode();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof BetweenEntries that
                    && hash == that.hash
                    && grammar.equals(that.grammar)
                    && usedKeys.equals(that.usedKeys);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public void expand(Position continuation, Deque<Position> successors) {
            if (usedKeys.size() >= grammar.minCount) {
                successors.push(continuation);
            }
            for (int i = 0; i < grammar.entries.size() && usedKeys.size() < grammar.maxCount; i++) {
                Entry entry = grammar.entries.get(i);
                Prefix empty = Prefix.of(entry);
                if (empty.canCompleteToUnusedKey(usedKeys)) {
                    Position key = new Position(new InKey(this, entry.rest, empty, false), continuation);
                    successors.push(usedKeys.isEmpty() ? key : new Position(JsonGrammar.COMMA, 0, key));
                }
            }
        }
    }

    /**
     * The state inside a key. Tracking the key's text makes every prefix a distinct state, which defeats the token mask
     * cache. Masks are therefore computed from a {@link #withoutKeyText} copy, which discards the text once it cannot
     * collide with an earlier key. That copy allows the same bytes, except the comma before the next entry.
     */
    record InKey(BetweenEntries entryStart, Grammar rest, Prefix prefix, boolean discardsText) implements ReadingState {
        @Override
        public void expand(Position continuation, Deque<Position> successors) {
            if (!prefix.isComplete()) {
                return;
            }
            if (prefix.canonicalText == null) {
                successors.push(new Position(
                        rest,
                        0,
                        entryStart.usedKeys.size() + 1 >= entryStart.grammar.minCount ? continuation : Position.DEAD));
            } else if (!entryStart.usedKeys.contains(prefix.canonicalText.text())) {
                NavigableSet<String> usedKeys = new TreeSet<>(entryStart.usedKeys);
                usedKeys.add(prefix.canonicalText.text());
                successors.push(new Position(
                        rest, 0, new Position(new BetweenEntries(entryStart.grammar, usedKeys), continuation)));
            }
        }

        @Override
        public boolean acceptsMoreBytes() {
            return prefix.positions.size() > (prefix.isComplete() ? 1 : 0);
        }

        @Override
        public InKey read(int value) {
            Set<Position> after = Position.after(prefix.positions, value);
            if (after == null) {
                return null;
            }
            Prefix extended =
                    new Prefix(after, prefix.canonicalText == null ? null : prefix.canonicalText.append(value));
            if (extended.canonicalText != null && !extended.canCompleteToUnusedKey(entryStart.usedKeys)) {
                return null;
            }
            InKey next = new InKey(entryStart, rest, extended, discardsText);
            return discardsText ? next.withoutKeyText() : next;
        }

        @Override
        public InKey withoutKeyText() {
            boolean needed =
                    prefix.canonicalText != null && isPrefixOfAny(prefix.canonicalText.text(), entryStart.usedKeys);
            return new InKey(
                    entryStart,
                    rest,
                    needed ? prefix : new Prefix(Position.withoutKeyTracking(prefix.positions), null),
                    true);
        }

        @Override
        public void markEdges(BitSet edges) {
            if (prefix.canonicalText == null) {
                edges.or(Position.byteRangeBoundaries(prefix.positions));
            } else {
                edges.set(0, Position.BYTE_VALUES);
            }
        }

        @Override
        public long bytes() {
            return Position.estimatedBytes(prefix.positions)
                    + (prefix.canonicalText == null
                            ? 0
                            : prefix.canonicalText.text().length());
        }
    }

    private final List<Entry> entries;
    private final int minCount;
    private final int maxCount;

    private UniqueKeysGrammar(List<Entry> entries, int minCount, int maxCount) {
        this.entries = List.copyOf(entries);
        this.minCount = minCount;
        this.maxCount = maxCount;
    }

    /**
     * Builds a grammar for {@code minCount} to {@code maxCount} entries, and at least one.
     *
     * @throws RefusedSchema if there are fewer than {@code minCount} different keys
     */
    static Grammar of(List<Entry> entries, int minCount, int maxCount, CompileBudget budget, String path) {
        UniqueKeysGrammar grammar = new UniqueKeysGrammar(entries, Math.max(1, minCount), maxCount);
        if (minCount > 1 && !grammar.hasEnoughKeys(budget, path)) {
            throw RefusedSchema.unsatisfiable(
                    path, "it needs " + minCount + " different items or keys, but allows fewer");
        }
        long minLength = entries.stream()
                .mapToLong(entry -> entry.key.minLength() + entry.rest.minLength())
                .min()
                .orElseThrow();
        return Grammar.computed(new BetweenEntries(grammar, new TreeSet<>()), minLength * grammar.minCount);
    }

    /** The number of earlier keys that a state holds. */
    static int usedKeyCount(DynamicState state) {
        return state instanceof InKey key
                ? key.entryStart.usedKeys.size()
                : state instanceof BetweenEntries between ? between.usedKeys.size() : 0;
    }

    /**
     * Checks that enough distinct keys exist. It collects a prefix-free set of key prefixes, since each of those leads
     * to a different key.
     */
    private boolean hasEnoughKeys(CompileBudget budget, String path) {
        NavigableSet<String> leaves = new TreeSet<>();
        Set<Prefix> seen = new HashSet<>();
        Deque<Prefix> worklist =
                new ArrayDeque<>(entries.stream().map(Prefix::of).toList());
        Predicate<Prefix> visit = prefix -> {
            if (!budget.tryCharge(KEY_BYTE_COST
                    + prefix.positions.size()
                    + prefix.canonicalText.text().length())) {
                throw RefusedSchema.tooLarge(
                        "minItems or minProperties at " + path + " asks for too many different values");
            }
            String text = prefix.canonicalText.text() + (prefix.isComplete() ? "," : "");
            if (!isPrefixOfAny(text, leaves)) {
                String shorter = leaves.lower(text);
                if (shorter != null && text.startsWith(shorter)) {
                    leaves.remove(shorter);
                }
                leaves.add(text);
            }
            if (seen.add(prefix)) {
                worklist.add(prefix);
            }
            return leaves.size() >= minCount;
        };
        while (!worklist.isEmpty()) {
            if (worklist.remove().anyExtension(visit)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isPrefixOfAny(String prefix, NavigableSet<String> texts) {
        String next = texts.ceiling(prefix);
        return next != null && next.startsWith(prefix);
    }
}

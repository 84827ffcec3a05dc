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
 * object. Keys are compared as {@link NormalText}. A byte is allowed only if it can still lead to a new key, so
 * generation never reaches a dead end.
 */
final class Distinct {
    /** The budget cost of reading one byte of a key. */
    private static final int READ_STEPS = 20;

    /** A kind of entry: a JSON value that must be unique, and the grammar that follows it. */
    record Entry(Grammar key, Grammar rest) {}

    /** A partly consumed key. Its canonical text, {@code form}, is null once it is no longer tracked. */
    private record Prefix(Set<Position> positions, NormalText form) {
        static Prefix of(Entry entry) {
            return new Prefix(Position.start(entry.key), NormalText.EMPTY);
        }

        boolean isComplete() {
            return positions.contains(Position.END);
        }

        /**
         * Whether any one-byte extension of this prefix satisfies the predicate. Whitespace is skipped, because it is
         * never required.
         */
        boolean anyExtension(Predicate<Prefix> test) {
            BitSet edges = Position.edges(positions);
            for (int low = 0; low < Position.BYTE_VALUES; low = edges.nextSetBit(low + 1)) {
                Set<Position> after = Position.after(positions, low);
                for (int value = low; after != null && value < edges.nextSetBit(low + 1); value++) {
                    if (!form.skips(value) && test.test(new Prefix(after, form.after(value)))) {
                        return true;
                    }
                }
            }
            return false;
        }

        boolean canBecomeNew(NavigableSet<String> used) {
            Set<Prefix> seen = new HashSet<>();
            Deque<Prefix> open = new ArrayDeque<>();
            Predicate<Prefix> visit = prefix -> {
                if (!isPrefixOfAny(prefix.form.text(), used)
                        || (prefix.isComplete() && !used.contains(prefix.form.text()))) {
                    return true;
                }
                if (seen.add(prefix)) {
                    open.push(prefix);
                }
                return false;
            };
            boolean found = visit.test(this);
            while (!found && !open.isEmpty()) {
                found = open.pop().anyExtension(visit);
            }
            return found;
        }
    }

    /** The state before the first entry, or after an entry. */
    private static final class Between implements Progress {
        private final Distinct list;
        private final NavigableSet<String> used;
        private final int hash;

        Between(Distinct list, NavigableSet<String> used) {
            this.list = list;
            this.used = used;
            this.hash = list.hashCode() + used.hashCode();
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Between that
                    && hash == that.hash
                    && list.equals(that.list)
                    && used.equals(that.used);
        }

        @Override
        public int hashCode() {
            return hash;
        }

        @Override
        public void expand(Position then, Deque<Position> into) {
            if (used.size() >= list.minCount) {
                into.push(then);
            }
            for (int i = 0; i < list.entries.size() && used.size() < list.maxCount; i++) {
                Entry entry = list.entries.get(i);
                Prefix empty = Prefix.of(entry);
                if (empty.canBecomeNew(used)) {
                    Position key = new Position(new InKey(this, entry.rest, empty, false), then);
                    into.push(used.isEmpty() ? key : new Position(JsonGrammar.COMMA, 0, key));
                }
            }
        }
    }

    /**
     * The state inside a key. Tracking the key's text makes every prefix a distinct state, which defeats the token mask
     * cache. Masks are therefore computed from a {@link #forgetful} copy, which discards the text once it cannot
     * collide with an earlier key. That copy allows the same bytes, except the comma before the next entry.
     */
    record InKey(Between before, Grammar rest, Prefix prefix, boolean forgets) implements Progress {
        @Override
        public void expand(Position then, Deque<Position> into) {
            if (!prefix.isComplete()) {
                return;
            }
            if (prefix.form == null) {
                into.push(
                        new Position(rest, 0, before.used.size() + 1 >= before.list.minCount ? then : Position.STUCK));
            } else if (!before.used.contains(prefix.form.text())) {
                NavigableSet<String> used = new TreeSet<>(before.used);
                used.add(prefix.form.text());
                into.push(new Position(rest, 0, new Position(new Between(before.list, used), then)));
            }
        }

        boolean reads() {
            return prefix.positions.size() > (prefix.isComplete() ? 1 : 0);
        }

        /** The state after a byte, or null. */
        InKey read(int value) {
            Set<Position> after = Position.after(prefix.positions, value);
            if (after == null) {
                return null;
            }
            Prefix longer = new Prefix(after, prefix.form == null ? null : prefix.form.after(value));
            if (longer.form != null && !longer.canBecomeNew(before.used)) {
                return null;
            }
            InKey next = new InKey(before, rest, longer, forgets);
            return forgets ? next.forgetful() : next;
        }

        InKey forgetful() {
            boolean needed = prefix.form != null && isPrefixOfAny(prefix.form.text(), before.used);
            return new InKey(
                    before, rest, needed ? prefix : new Prefix(Position.forgetful(prefix.positions), null), true);
        }

        void markEdges(BitSet edges) {
            if (prefix.form == null) {
                edges.or(Position.edges(prefix.positions));
            } else {
                edges.set(0, Position.BYTE_VALUES);
            }
        }

        long bytes() {
            return Position.bytes(prefix.positions)
                    + (prefix.form == null ? 0 : prefix.form.text().length());
        }
    }

    private final List<Entry> entries;
    private final int minCount;
    private final int maxCount;

    private Distinct(List<Entry> entries, int minCount, int maxCount) {
        this.entries = List.copyOf(entries);
        this.minCount = minCount;
        this.maxCount = maxCount;
    }

    /**
     * Builds a grammar for {@code minCount} to {@code maxCount} entries, and at least one.
     *
     * @throws RefusedSchema if there are fewer than {@code minCount} different keys
     */
    static Grammar of(List<Entry> entries, int minCount, int maxCount, Budget budget, String path) {
        Distinct list = new Distinct(entries, Math.max(1, minCount), maxCount);
        if (minCount > 1 && !list.hasEnoughKeys(budget, path)) {
            throw RefusedSchema.unsatisfiable(
                    path, "it needs " + minCount + " different items or keys, but allows fewer");
        }
        long minLength = entries.stream()
                .mapToLong(entry -> entry.key.minLength() + entry.rest.minLength())
                .min()
                .orElseThrow();
        return Grammar.computed(new Between(list, new TreeSet<>()), minLength * list.minCount);
    }

    /** The number of earlier keys that a state holds. */
    static int usedKeys(Progress state) {
        return state instanceof InKey key
                ? key.before.used.size()
                : state instanceof Between between ? between.used.size() : 0;
    }

    /**
     * Checks that enough distinct keys exist. It collects a prefix-free set of key prefixes, since each of those leads
     * to a different key.
     */
    private boolean hasEnoughKeys(Budget budget, String path) {
        NavigableSet<String> leaves = new TreeSet<>();
        Set<Prefix> seen = new HashSet<>();
        Deque<Prefix> open = new ArrayDeque<>(entries.stream().map(Prefix::of).toList());
        Predicate<Prefix> visit = prefix -> {
            if (!budget.tryCharge(
                    READ_STEPS + prefix.positions.size() + prefix.form.text().length())) {
                throw RefusedSchema.tooLarge(
                        "minItems or minProperties at " + path + " asks for too many different values");
            }
            String text = prefix.form.text() + (prefix.isComplete() ? "," : "");
            if (!isPrefixOfAny(text, leaves)) {
                String shorter = leaves.lower(text);
                if (shorter != null && text.startsWith(shorter)) {
                    leaves.remove(shorter);
                }
                leaves.add(text);
            }
            if (seen.add(prefix)) {
                open.add(prefix);
            }
            return leaves.size() >= minCount;
        };
        while (!open.isEmpty()) {
            if (open.remove().anyExtension(visit)) {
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

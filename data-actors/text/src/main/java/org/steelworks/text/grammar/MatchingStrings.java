package org.steelworks.text.grammar;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.ibm.icu.text.UnicodeSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Transition;

/**
 * A grammar for the JSON strings that match a regex automaton and a length range. The length is tracked separately from
 * the automaton's state, so a large maximum adds no states.
 */
final class MatchingStrings {
    private static final int UNREACHABLE = Integer.MAX_VALUE;
    /** The budget cost of converting one character range to bytes. */
    private static final int RANGE_COST = 20;

    private record Edge(Grammar character, int target) {}

    private record MatchState(MatchingStrings strings, int state, int length) implements DynamicState {
        @Override
        public void expand(Position continuation, Deque<Position> successors) {
            if (strings.remaining(state, length) == 0) {
                successors.push(continuation);
            }
            // Without a maximum, all lengths from the minimum upward share a position.
            int nextLength =
                    strings.maxLength == Grammar.UNBOUNDED ? Math.min(length + 1, strings.minLength) : length + 1;
            for (Edge edge : strings.edges.get(state)) {
                if (strings.canFinish(edge.target, nextLength)) {
                    successors.push(new Position(
                            edge.character,
                            0,
                            new Position(new MatchState(strings, edge.target, nextLength), continuation)));
                }
            }
        }
    }

    private final List<List<Edge>> edges = new ArrayList<>();
    private final int minLength;
    private final int maxLength;
    /**
     * {@code shortest[n][state]} is the length of the shortest accepted suffix from that state with at least n
     * characters, for n up to {@link #minLength}.
     */
    private final int[][] minSuffixLength;

    private MatchingStrings(Automaton automaton, int minLength, int maxLength, AutomatonOps ops) {
        this.minLength = minLength;
        this.maxLength = maxLength;
        ops.charge(automaton.getNumTransitions());
        Map<UnicodeSet, Grammar> characters = new HashMap<>();
        for (int state = 0; state < automaton.getNumStates(); state++) {
            Map<Integer, UnicodeSet> targets = new TreeMap<>();
            for (Transition step : AutomatonOps.transitions(automaton, state)) {
                targets.computeIfAbsent(step.dest, target -> new UnicodeSet()).add(step.min, step.max);
            }
            List<Edge> outgoing = new ArrayList<>();
            targets.forEach((target, set) -> {
                ops.charge(characters.containsKey(set) ? 0 : (long) RANGE_COST * set.getRangeCount());
                outgoing.add(new Edge(characters.computeIfAbsent(set, MatchingStrings::character), target));
            });
            edges.add(outgoing);
        }
        ops.charge(minLength
                * edges.stream().mapToLong(outgoing -> 1 + outgoing.size()).sum());
        minSuffixLength = new int[minLength + 1][];
        minSuffixLength[0] = distances(automaton);
        for (int n = 1; n <= minLength; n++) {
            int[] after = minSuffixLength[n - 1];
            minSuffixLength[n] = edges.stream()
                    .mapToInt(outgoing -> outgoing.stream()
                            .mapToInt(edge -> after[edge.target] == UNREACHABLE ? UNREACHABLE : after[edge.target] + 1)
                            .reduce(UNREACHABLE, Math::min))
                    .toArray();
        }
    }

    /** Builds the grammar, or returns empty if no string satisfies the constraints. */
    static Optional<Grammar> grammar(Automaton automaton, int minLength, int maxLength, AutomatonOps ops) {
        if (automaton.getNumStates() == 0) {
            return Optional.empty();
        }
        MatchingStrings strings = new MatchingStrings(automaton, minLength, maxLength, ops);
        return strings.canFinish(0, 0)
                ? Optional.of(
                        JsonGrammar.quoted(Grammar.computed(new MatchState(strings, 0, 0), strings.remaining(0, 0))))
                : Optional.empty();
    }

    private int remaining(int state, int length) {
        return minSuffixLength[Math.max(0, minLength - length)][state];
    }

    private boolean canFinish(int state, int length) {
        return remaining(state, length) != UNREACHABLE && remaining(state, length) <= maxLength - length;
    }

    /** Computes each state's distance to an accepting state by a backward search. */
    private int[] distances(Automaton automaton) {
        Map<Integer, List<Integer>> predecessors = new HashMap<>();
        int[] distances = new int[edges.size()];
        Deque<Integer> queue = new ArrayDeque<>();
        for (int state = 0; state < distances.length; state++) {
            for (Edge edge : edges.get(state)) {
                predecessors
                        .computeIfAbsent(edge.target, target -> new ArrayList<>())
                        .add(state);
            }
            if (automaton.isAccept(state)) {
                queue.add(state);
            } else {
                distances[state] = UNREACHABLE;
            }
        }
        while (!queue.isEmpty()) {
            int state = queue.remove();
            for (int source : predecessors.getOrDefault(state, List.of())) {
                if (distances[source] == UNREACHABLE) {
                    distances[source] = distances[state] + 1;
                    queue.add(source);
                }
            }
        }
        return distances;
    }

    /** One character of a set in UTF-8, escaped only where JSON requires it. */
    private static Grammar character(UnicodeSet set) {
        UnicodeSet escaped = new UnicodeSet(0, 0x1F).add('"').add('\\').retainAll(set);
        List<Grammar> options = new ArrayList<>();
        if (!escaped.isEmpty()) {
            List<Grammar> escapes = new ArrayList<>();
            for (String character : escaped) {
                escapes.add(Grammar.literal(
                        new String(JsonStringEncoder.getInstance().quoteAsString(character)).substring(1)));
            }
            options.add(Grammar.sequence(Grammar.literal("\\"), Grammar.choice(escapes)));
        }
        options.addAll(utf8Grammars(new UnicodeSet(set).removeAll(escaped), 0, 0, 128, 0));
        options.addAll(utf8Grammars(new UnicodeSet(set).retain(0x80, 0x7FF), 0, 0xC0, 32, 1));
        options.addAll(utf8Grammars(new UnicodeSet(set).retain(0x800, 0xFFFF), 0, 0xE0, 16, 2));
        options.addAll(utf8Grammars(new UnicodeSet(set).remove(0, 0xFFFF), 0, 0xF0, 5, 3));
        return Grammar.choice(options);
    }

    /**
     * Builds the UTF-8 byte grammars for the set's characters from {@code base} upward. Each is one of {@code count}
     * byte values starting at {@code first}, followed by {@code continuationBytes} continuation bytes.
     */
    private static List<Grammar> utf8Grammars(UnicodeSet set, int base, int first, int count, int continuationBytes) {
        List<Grammar> options = new ArrayList<>();
        int block = 1 << (6 * continuationBytes);
        int value = 0;
        while (value < count && base + value * block <= Character.MAX_CODE_POINT) {
            int low = base + value * block;
            int end = value;
            while (end < count
                    && base + (end + 1) * block - 1 <= Character.MAX_CODE_POINT
                    && set.contains(low, base + (end + 1) * block - 1)) {
                end++;
            }
            if (end > value) {
                Grammar lead = Grammar.range(first + value, first + end - 1);
                options.add(
                        continuationBytes == 0
                                ? lead
                                : Grammar.sequence(
                                        lead,
                                        Grammar.repeat(
                                                Grammar.range(0x80, 0xBF), continuationBytes, continuationBytes)));
            } else if (set.containsSome(low, Math.min(low + block - 1, Character.MAX_CODE_POINT))) {
                options.add(Grammar.sequence(
                        Grammar.range(first + value, first + value),
                        Grammar.choice(utf8Grammars(set, low, 0x80, 64, continuationBytes - 1))));
            }
            value = Math.max(end, value + 1);
        }
        return options;
    }
}

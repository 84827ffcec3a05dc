package org.steelworks.text.grammar;

import com.ibm.icu.text.UnicodeSet;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.lucene.util.automaton.Automata;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.MinimizationOperations;
import org.apache.lucene.util.automaton.Operations;
import org.apache.lucene.util.automaton.TooComplexToDeterminizeException;
import org.apache.lucene.util.automaton.Transition;

/**
 * Wraps Lucene's operations on code point automata with size limits. Operations that can blow up are charged to the
 * budget before they run.
 */
final class AutomatonOps {
    /** The limit on the states plus transitions of one automaton. */
    private static final int MAX_SIZE = 400_000;

    private static final int MAX_STATES = 20_000;
    /** The maximum number of transitions that determinization or intersection may visit. */
    private static final int MAX_VISITS = 4_000_000;
    /** Lucene visits this many states for each unit of its work limit. */
    private static final int STATES_PER_UNIT = 10;

    private final CompileBudget budget;
    private final Supplier<RefusedSchema> tooLarge;

    AutomatonOps(CompileBudget budget, Supplier<RefusedSchema> tooLarge) {
        this.budget = budget;
        this.tooLarge = tooLarge;
    }

    void charge(long steps) {
        if (steps > MAX_SIZE || !budget.tryCharge(steps)) {
            throw tooLarge.get();
        }
    }

    /** One character of a set, except surrogates, which UTF-8 cannot hold. */
    Automaton character(UnicodeSet set) {
        charge(set.getRangeCount());
        Automaton result = new Automaton();
        result.createState();
        result.setAccept(result.createState(), true);
        for (UnicodeSet.EntryRange range : new UnicodeSet(set)
                .remove(Character.MIN_SURROGATE, Character.MAX_SURROGATE)
                .ranges()) {
            result.addTransition(0, 1, range.codepoint, range.codepointEnd);
        }
        result.finishState();
        return result;
    }

    Automaton anyText() {
        return Operations.repeat(character(UnicodeSet.ALL_CODE_POINTS));
    }

    Automaton sequence(List<Automaton> parts) {
        if (parts.size() <= 1) {
            return parts.isEmpty() ? Automata.makeEmptyString() : parts.get(0);
        }
        long steps = 0;
        long acceptStates = 0;
        for (Automaton part : parts) {
            if (part.getNumStates() == 0) {
                return part;
            }
            steps += size(part) + acceptStates * (1 + part.getNumTransitions(0));
            acceptStates = acceptStates(part) + (part.isAccept(0) ? acceptStates : 0);
        }
        charge(steps);
        return Operations.removeDeadStates(Operations.concatenate(parts));
    }

    Automaton choice(List<Automaton> options) {
        if (options.size() == 1) {
            return options.get(0);
        }
        charge(options.stream().mapToLong(AutomatonOps::size).sum());
        return Operations.union(options);
    }

    Automaton repeat(Automaton part, int min, int max) {
        if (Operations.isEmpty(part)) {
            return min == 0 ? Automata.makeEmptyString() : part;
        }
        int minRepeats = part.isAccept(0) ? 0 : min;
        long copies = max == Grammar.UNBOUNDED ? minRepeats + 1L : max;
        if (copies * part.getNumStates() > 2L * MAX_STATES) {
            throw tooLarge.get();
        }
        charge(copies * (size(part) + acceptStates(part) * part.getNumTransitions(0)));
        return Operations.removeDeadStates(
                max == Grammar.UNBOUNDED
                        ? Operations.repeat(part, minRepeats)
                        : Operations.repeat(part, minRepeats, max));
    }

    /** Determinizes an automaton and removes dead states. It is also minimized if that is cheap. */
    Automaton determinize(Automaton automaton) {
        Automaton live = Operations.removeDeadStates(automaton);
        int ranges = live.getStartPoints().length;
        int maxFanOut = IntStream.range(0, live.getNumStates())
                .map(live::getNumTransitions)
                .reduce(ranges, Math::max);
        int limit = Math.min(MAX_STATES, MAX_VISITS / STATES_PER_UNIT / maxFanOut);
        try {
            Automaton result = Operations.determinize(live, limit);
            if (result.getNumStates() > MAX_STATES) {
                throw tooLarge.get();
            }
            charge(size(result));
            long tableSize = (long) result.getNumStates() * ranges;
            if (tableSize > MAX_SIZE / 4) {
                return result;
            }
            charge(tableSize);
            return MinimizationOperations.minimize(result, limit);
        } catch (TooComplexToDeterminizeException e) {
            throw tooLarge.get();
        }
    }

    /** The intersection of two deterministic automata. */
    Automaton intersect(Automaton left, Automaton right) {
        if (size(left) * right.getNumStates() + size(right) * left.getNumStates() > MAX_VISITS) {
            throw tooLarge.get();
        }
        charge((long) left.getNumStates() * right.getNumStates() / 4);
        return determinize(Operations.intersection(left, right));
    }

    /** The complement of a deterministic automaton. */
    Automaton complement(Automaton language) {
        Automaton all = determinize(anyText());
        return language.getNumStates() == 0 ? all : intersect(all, Operations.complement(language, MAX_STATES));
    }

    static List<Transition> transitions(Automaton language, int state) {
        List<Transition> all = new ArrayList<>();
        for (int i = 0; i < language.getNumTransitions(state); i++) {
            Transition transition = new Transition();
            language.getTransition(state, i, transition);
            all.add(transition);
        }
        return all;
    }

    private static long acceptStates(Automaton language) {
        return IntStream.range(0, language.getNumStates())
                .filter(language::isAccept)
                .count();
    }

    private static long size(Automaton language) {
        return (long) language.getNumStates() + language.getNumTransitions();
    }
}

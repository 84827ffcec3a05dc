package org.steelworks.text.grammar;

import com.ibm.icu.text.UnicodeSet;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.lucene.util.automaton.Automata;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Transition;

/**
 * Reads a regular expression in the syntax of ECMA-262, which JSON Schema uses. Python's {@code \A}, {@code \Z}, {@code
 * (?P<name>} and leading flags are read too, because Pydantic copies them. Lucene's own parser has another syntax.
 */
final class PatternParser {
    private static final int MAX_DEPTH = 50;
    /** The budget cost of a lookup in the Unicode tables. */
    private static final int UNICODE_LOOKUP_COST = 2000;
    // During parsing, the anchors are represented by two surrogate code points, which cannot occur in text.
    private static final int START_ANCHOR = Character.MIN_SURROGATE + 1;
    private static final int END_ANCHOR = START_ANCHOR + 2;

    private static final Pattern FLAGS = Pattern.compile("\\(\\?[isu]+\\)");
    private static final Pattern QUANTIFIER = Pattern.compile("(?:[*+?]|\\{(\\d+)(,(\\d*))?})\\??");
    private static final Pattern OPEN_COUNT = Pattern.compile("\\{(?:,\\d*|\\d+, +\\d+)}");
    private static final Pattern LOOK_AROUND = Pattern.compile("\\(\\?<?[=!]|\\\\[bB]");
    private static final Pattern BACK_REFERENCE = Pattern.compile("\\\\[1-9k]|\\(\\?P=");
    private static final Pattern GROUP = Pattern.compile("\\((?:\\?:|\\?P?<\\w+>|(?!\\?))");
    private static final Pattern SET_OPERATION = Pattern.compile("\\[:\\^?[a-z]+:]|&&|--\\[");
    private static final Pattern RANGE_DASH = Pattern.compile("-(?=[^]])");
    private static final Pattern PROPERTY =
            Pattern.compile("[pP](?:\\{((?:(?:sc|scx|gc|Script|Script_Extensions|General_Category)=)?\\w+)}|([A-Z]))");
    private static final Pattern SURROGATE_PAIR =
            Pattern.compile("u([dD][89abAB]\\p{XDigit}{2})\\\\u([dD][c-fC-F]\\p{XDigit}{2})");
    private static final Pattern CODE =
            Pattern.compile("x\\p{XDigit}{2}|u\\p{XDigit}{4}|[ux]\\{(?:10\\p{XDigit}{4}|0?\\p{XDigit}{1,5})}|0(?!\\d)");

    private final String source;
    private final boolean matchInAnyValidator;
    private final AutomatonOps ops;
    private final String path;
    private String flags = "";
    private Matcher lastMatch;
    private int position;

    private PatternParser(String source, boolean matchInAnyValidator, AutomatonOps ops, String path) {
        this.source = source;
        this.matchInAnyValidator = matchInAnyValidator;
        this.ops = ops;
        this.path = path;
    }

    /**
     * Compiles a regex to a DFA without dead states that accepts every string containing a match.
     *
     * @param matchInAnyValidator whether a match in one validator is enough; see {@link CharacterClass}
     */
    static Automaton parse(String source, boolean matchInAnyValidator, AutomatonOps ops, String path) {
        PatternParser parser = new PatternParser(source, matchInAnyValidator, ops, path);
        if (parser.consumeIf(FLAGS)) {
            parser.flags = parser.lastMatch.group();
        }
        Automaton match = parser.alternatives(0);
        if (parser.position < source.length()) {
            throw parser.malformed("')' closes no group");
        }
        Automaton search = ops.sequence(List.of(ops.anyText(), match, ops.anyText()));
        return search.getNumStates() == 0 ? search : ops.determinize(parser.resolveAnchors(search));
    }

    /**
     * Eliminates the anchor placeholders. They become epsilon transitions at the start and end of the input, and are
     * dropped elsewhere.
     */
    private Automaton resolveAnchors(Automaton withAnchors) {
        Automaton.Builder result = new Automaton.Builder();
        for (int state = 0; state <= withAnchors.getNumStates(); state++) {
            result.createState();
        }
        result.setAccept(
                0,
                anchorClosure(withAnchors, 0, START_ANCHOR, END_ANCHOR).stream().anyMatch(withAnchors::isAccept));
        Set<Integer> first = anchorClosure(withAnchors, 0, START_ANCHOR, START_ANCHOR);
        for (int state = 0; state < withAnchors.getNumStates(); state++) {
            result.setAccept(
                    state + 1,
                    anchorClosure(withAnchors, state, END_ANCHOR, END_ANCHOR).stream()
                            .anyMatch(withAnchors::isAccept));
            for (Transition step : AutomatonOps.transitions(withAnchors, state)) {
                if (step.min != START_ANCHOR && step.min != END_ANCHOR) {
                    result.addTransition(state + 1, step.dest + 1, step.min, step.max);
                    if (first.contains(state)) {
                        result.addTransition(0, step.dest + 1, step.min, step.max);
                    }
                }
            }
        }
        return result.finish();
    }

    private Set<Integer> anchorClosure(Automaton withAnchors, int from, int anchor, int otherAnchor) {
        Set<Integer> anchorClosure = new HashSet<>(Set.of(from));
        Deque<Integer> worklist = new ArrayDeque<>(anchorClosure);
        while (!worklist.isEmpty()) {
            ops.charge(withAnchors.getNumTransitions(worklist.peek()));
            for (Transition step : AutomatonOps.transitions(withAnchors, worklist.pop())) {
                if ((step.min == anchor || step.min == otherAnchor) && anchorClosure.add(step.dest)) {
                    worklist.push(step.dest);
                }
            }
        }
        return anchorClosure;
    }

    private Automaton alternatives(int depth) {
        if (depth > MAX_DEPTH) {
            throw unsupported("is too large, with groups nested more than " + MAX_DEPTH + " levels deep");
        }
        List<Automaton> options = new ArrayList<>();
        do {
            List<Automaton> parts = new ArrayList<>();
            while (position < source.length() && source.charAt(position) != '|' && source.charAt(position) != ')') {
                parts.add(quantified(atom(depth)));
            }
            options.add(ops.sequence(parts));
        } while (consumeIf("|"));
        return ops.choice(options);
    }

    private Automaton quantified(Automaton part) {
        if (!consumeIf(QUANTIFIER)) {
            return part;
        }
        char sign = lastMatch.group().charAt(0);
        if (sign != '{') {
            return ops.repeat(part, sign == '+' ? 1 : 0, sign == '?' ? 1 : Grammar.UNBOUNDED);
        }
        int min = count(lastMatch.group(1));
        int max = lastMatch.group(2) == null ? min : count(lastMatch.group(3));
        if (min > max) {
            throw malformed("the counts are out of order");
        }
        return ops.repeat(part, min, max);
    }

    private static int count(String digits) {
        return digits.isEmpty() ? Grammar.UNBOUNDED : (int) Math.min(Double.parseDouble(digits), Grammar.UNBOUNDED - 1);
    }

    private Automaton atom(int depth) {
        if (consumeIf(LOOK_AROUND)) {
            throw unsupported("needs look-around for '" + lastMatch.group() + "'");
        }
        if (consumeIf(BACK_REFERENCE)) {
            throw unsupported("has a back-reference");
        }
        if (consumeIf(QUANTIFIER) || consumeIf(OPEN_COUNT)) {
            throw malformed("the quantifier repeats nothing, or is not one of *, +, ?, {n}, {n,} and {n,m}");
        }
        if (consumeIf(GROUP)) {
            Automaton group = alternatives(depth + 1);
            if (!consumeIf(")")) {
                throw malformed("')' is missing");
            }
            return group;
        }
        if (consumeIf("(")) {
            throw unsupported("has a flag or a special group at character " + position);
        }
        if (consumeIf("^") || consumeIf("\\A")) {
            return Automata.makeChar(START_ANCHOR);
        }
        if (consumeIf("$") || consumeIf("\\z") || consumeIf("\\Z")) {
            return Automata.makeChar(END_ANCHOR);
        }
        CharacterClass dot = flags.contains("s") ? CharacterClass.NONE.negated() : CharacterClass.DOT;
        CharacterClass characterClass = consumeIf(".") ? dot : consumeIf("[") ? bracket() : applyCaseFlag(character());
        return ops.character(matchInAnyValidator ? characterClass.possible() : characterClass.certain());
    }

    private CharacterClass applyCaseFlag(CharacterClass characterClass) {
        if (!flags.contains("i")) {
            return characterClass;
        }
        ops.charge(Math.min(characterClass.possible().size(), UNICODE_LOOKUP_COST));
        return characterClass.caseInsensitive();
    }

    private CharacterClass bracket() {
        boolean negated = consumeIf("^");
        if (source.startsWith("]", position) && source.substring(position + 1).matches("(?s)[^\\[]*].*")) {
            throw unsupported("has a class that starts with an unescaped ']', which validators read differently");
        }
        CharacterClass all = CharacterClass.NONE;
        while (!consumeIf("]")) {
            if (consumeIf(SET_OPERATION)) {
                throw unsupported("has '" + lastMatch.group() + "' in a class, which validators read differently");
            }
            CharacterClass first = character();
            all = all.or(consumeIf(RANGE_DASH) ? range(first, character()) : first);
            ops.charge(all.possible().getRangeCount());
        }
        return negated ? applyCaseFlag(all).negated() : applyCaseFlag(all);
    }

    private CharacterClass range(CharacterClass first, CharacterClass last) {
        if (!first.isSingle() || !last.isSingle()) {
            return first.or(CharacterClass.of('-')).or(last);
        }
        int low = first.possible().charAt(0);
        int high = last.possible().charAt(0);
        if (low > high) {
            throw malformed("the range is out of order");
        }
        return CharacterClass.of(new UnicodeSet(low, high));
    }

    private CharacterClass character() {
        if (!consumeIf("\\")) {
            return CharacterClass.of(next());
        }
        if (consumeIf(PROPERTY)) {
            CharacterClass named = property(lastMatch.group(lastMatch.group(1) == null ? 2 : 1));
            return lastMatch.group().startsWith("P") ? applyCaseFlag(named).negated() : named;
        }
        if (consumeIf(SURROGATE_PAIR)) {
            return CharacterClass.of(Character.toCodePoint(
                    (char) Integer.parseInt(lastMatch.group(1), 16), (char) Integer.parseInt(lastMatch.group(2), 16)));
        }
        if (consumeIf(CODE)) {
            return CharacterClass.of(Integer.parseInt(lastMatch.group().replaceAll("[ux{}]", ""), 16));
        }
        int letter = next();
        return switch (letter) {
            case 'd' -> CharacterClass.DIGIT;
            case 'D' -> CharacterClass.DIGIT.negated();
            case 'w' -> CharacterClass.WORD;
            case 'W' -> CharacterClass.WORD.negated();
            case 's' -> CharacterClass.SPACE;
            case 'S' -> CharacterClass.SPACE.negated();
            case 'b', 't', 'n', 'v', 'f', 'r' -> CharacterClass.of('\b' + "btnvfr".indexOf(letter));
            default -> {
                if (letter < 0x80 && Character.isLetterOrDigit(letter)) {
                    throw unsupported("has the unknown escape \\" + (char) letter);
                }
                yield CharacterClass.of(letter);
            }
        };
    }

    private CharacterClass property(String name) {
        ops.charge(UNICODE_LOOKUP_COST);
        try {
            return CharacterClass.of(new UnicodeSet("[\\p{" + name + "}]").removeAllStrings());
        } catch (IllegalArgumentException e) {
            throw malformed("the Unicode property is unknown");
        }
    }

    private int next() {
        if (position == source.length()) {
            throw malformed("it ends within a class or an escape");
        }
        int character = source.codePointAt(position);
        position += Character.charCount(character);
        return character;
    }

    private boolean consumeIf(String text) {
        boolean found = source.startsWith(text, position);
        position += found ? text.length() : 0;
        return found;
    }

    private boolean consumeIf(Pattern syntax) {
        lastMatch = syntax.matcher(source).region(position, source.length());
        boolean found = lastMatch.lookingAt();
        position = found ? lastMatch.end() : position;
        return found;
    }

    private RefusedSchema unsupported(String reason) {
        return RefusedSchema.pattern(path, source, reason);
    }

    private RefusedSchema malformed(String reason) {
        return RefusedSchema.invalid(
                "the pattern " + RefusedSchema.quoted(source) + " at " + path,
                "a regular expression, but at character " + position + " " + reason);
    }
}

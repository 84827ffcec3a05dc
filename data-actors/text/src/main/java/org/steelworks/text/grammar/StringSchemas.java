package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.lucene.util.automaton.Automaton;
import org.apache.lucene.util.automaton.Operations;

/** Compiles the {@code pattern}, {@code format} and length keywords of strings. Each combination is cached. */
final class StringSchemas {
    private static final int LONGEST_PATTERN = 4096;
    /** The automata of the patterns of {@link Formats}. */
    private static final Map<String, Automaton> FORMATS = new ConcurrentHashMap<>();

    /** A pattern that a string must match, or must not match. */
    record Condition(String pattern, boolean matches) {}

    private record Key(List<Condition> conditions, String format, int least, int most) {}

    private final Map<Key, Optional<Grammar>> grammars = new HashMap<>();
    private final Map<Condition, Automaton> automata = new HashMap<>();
    private final Budget budget;

    StringSchemas(Budget budget) {
        this.budget = budget;
    }

    Grammar compile(ObjectNode schema, String place) {
        int least = Keywords.size(schema, "minLength", 0, place);
        int most = Keywords.size(schema, "maxLength", Grammar.UNBOUNDED, place);
        if (least > most) {
            throw RefusedSchema.unsatisfiable(place, "minLength is greater than maxLength");
        }
        if (!schema.has("pattern") && !schema.has("format")) {
            return JsonGrammar.string(least, most);
        }
        List<Condition> conditions = Keywords.conditions(schema.path("pattern"), place);
        return grammars.computeIfAbsent(
                        new Key(conditions, schema.path("format").asText(), least, most), key -> grammar(key, place))
                .orElseThrow(() -> RefusedSchema.unsatisfiable(place, "no string fits its pattern, format and length"));
    }

    /** Whether a text meets a condition in all validators. */
    boolean meets(String text, Condition condition, String place) {
        languages(condition.pattern, place).spend(1 + text.length());
        Automaton language = automaton(condition, place);
        return language.getNumStates() > 0 && Operations.run(language, text);
    }

    private Optional<Grammar> grammar(Key key, String place) {
        boolean alone = key.conditions.isEmpty();
        Languages languages = alone
                ? new Languages(
                        budget,
                        () -> RefusedSchema.tooLarge("the format and length at " + place + " need too many states"))
                : languages(key.conditions.get(0).pattern, place);
        Optional<Automaton> format = Formats.pattern(key.format, alone).map(StringSchemas::format);
        // zod has many formats of its own, and defines each by the pattern next to it
        Automaton language = key.conditions.stream()
                .map(condition -> automaton(condition, place))
                .reduce(languages::both)
                .or(() -> format)
                .orElseThrow(() -> RefusedSchema.unsupported(
                        place,
                        "format",
                        " with " + RefusedSchema.quoted(key.format) + ": add a pattern, remove it, or use one of "
                                + String.join(", ", Formats.names())));
        if (!alone && format.isPresent()) {
            Automaton both = languages.both(language, format.get());
            // early versions of zod 4 write the format time, which has an offset, next to a pattern that forbids one
            language = key.format.equals("time") && Operations.isEmpty(both) ? language : both;
        }
        return MatchingStrings.grammar(language, key.least, key.most, languages);
    }

    private static Automaton format(String pattern) {
        return FORMATS.computeIfAbsent(
                pattern, key -> new StringSchemas(new Budget()).automaton(new Condition(key, true), "#"));
    }

    private Automaton automaton(Condition condition, String place) {
        if (condition.pattern.length() > LONGEST_PATTERN) {
            throw RefusedSchema.pattern(
                    place, condition.pattern, "is too large, with more than " + LONGEST_PATTERN + " characters");
        }
        return automata.computeIfAbsent(condition, key -> {
            budget.charge(key.pattern);
            Languages languages = languages(key.pattern, place);
            if (!key.matches) {
                return languages.others(PatternParser.parse(key.pattern, true, languages, place));
            }
            return ClientPatterns.rewritten(key.pattern).stream()
                    .map(pattern -> PatternParser.parse(pattern, false, languages, place))
                    .reduce(languages::both)
                    .orElseThrow();
        });
    }

    private Languages languages(String pattern, String place) {
        return new Languages(
                budget,
                () -> RefusedSchema.pattern(
                        place,
                        pattern,
                        "is too large as an automaton, alone or with the patterns before it (anchors and maxLength instead of counts make it smaller)"));
    }
}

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
    private static final int MAX_PATTERN_LENGTH = 4096;
    /** The automata of the patterns of {@link Formats}. */
    private static final Map<String, Automaton> FORMATS = new ConcurrentHashMap<>();

    /** A pattern that a string must match, or must not match. */
    record Condition(String pattern, boolean matches) {}

    private record Key(List<Condition> conditions, String format, int minLength, int maxLength) {}

    private final Map<Key, Optional<Grammar>> grammars = new HashMap<>();
    private final Map<Condition, Automaton> automata = new HashMap<>();
    private final CompileBudget budget;

    StringSchemas(CompileBudget budget) {
        this.budget = budget;
    }

    Grammar compile(ObjectNode schema, String path) {
        int minLength = Keywords.nonNegativeInt(schema, "minLength", 0, path);
        int maxLength = Keywords.nonNegativeInt(schema, "maxLength", Grammar.UNBOUNDED, path);
        if (minLength > maxLength) {
            throw RefusedSchema.unsatisfiable(path, "minLength is greater than maxLength");
        }
        if (!schema.has("pattern") && !schema.has("format")) {
            return JsonGrammar.string(minLength, maxLength);
        }
        List<Condition> conditions = Keywords.conditions(schema.path("pattern"), path);
        return grammars.computeIfAbsent(
                        new Key(conditions, schema.path("format").asText(), minLength, maxLength),
                        key -> grammar(key, path))
                .orElseThrow(() -> RefusedSchema.unsatisfiable(path, "no string fits its pattern, format and length"));
    }

    /** Returns whether the text satisfies the condition in every validator's regex dialect. */
    boolean satisfies(String text, Condition condition, String path) {
        languages(condition.pattern, path).charge(1 + text.length());
        Automaton language = automaton(condition, path);
        return language.getNumStates() > 0 && Operations.run(language, text);
    }

    private Optional<Grammar> grammar(Key key, String path) {
        boolean formatOnly = key.conditions.isEmpty();
        AutomatonOps languages = formatOnly
                ? new AutomatonOps(
                        budget,
                        () -> RefusedSchema.tooLarge("the format and length at " + path + " need too many states"))
                : languages(key.conditions.get(0).pattern, path);
        Optional<Automaton> format = Formats.pattern(key.format, formatOnly).map(StringSchemas::format);
        // Zod emits many nonstandard formats, each with a pattern that defines it.
        Automaton language = key.conditions.stream()
                .map(condition -> automaton(condition, path))
                .reduce(languages::intersect)
                .or(() -> format)
                .orElseThrow(() -> RefusedSchema.unsupported(
                        path,
                        "format",
                        " with " + RefusedSchema.quoted(key.format) + ": add a pattern, remove it, or use one of "
                                + String.join(", ", Formats.names())));
        if (!formatOnly && format.isPresent()) {
            Automaton intersection = languages.intersect(language, format.get());
            // Early versions of Zod 4 combine the "time" format, which requires a UTC offset, with a pattern that
            // forbids one. Use the pattern alone then.
            language = key.format.equals("time") && Operations.isEmpty(intersection) ? language : intersection;
        }
        return MatchingStrings.grammar(language, key.minLength, key.maxLength, languages);
    }

    private static Automaton format(String pattern) {
        return FORMATS.computeIfAbsent(
                pattern, key -> new StringSchemas(new CompileBudget()).automaton(new Condition(key, true), "#"));
    }

    private Automaton automaton(Condition condition, String path) {
        if (condition.pattern.length() > MAX_PATTERN_LENGTH) {
            throw RefusedSchema.pattern(
                    path, condition.pattern, "is too large, with more than " + MAX_PATTERN_LENGTH + " characters");
        }
        return automata.computeIfAbsent(condition, key -> {
            budget.countCharacters(key.pattern);
            AutomatonOps languages = languages(key.pattern, path);
            if (!key.matches) {
                return languages.complement(PatternParser.parse(key.pattern, true, languages, path));
            }
            return ClientPatterns.rewrite(key.pattern).stream()
                    .map(pattern -> PatternParser.parse(pattern, false, languages, path))
                    .reduce(languages::intersect)
                    .orElseThrow();
        });
    }

    private AutomatonOps languages(String pattern, String path) {
        return new AutomatonOps(
                budget,
                () -> RefusedSchema.pattern(
                        path,
                        pattern,
                        "is too large as an automaton, alone or with the patterns before it (anchors and maxLength instead of counts make it smaller)"));
    }
}

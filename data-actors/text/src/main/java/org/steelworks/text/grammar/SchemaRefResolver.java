package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Expands the {@code $ref}s of one schema. A recursive definition is unrolled from the inside: at the innermost level its
 * recursive references are unsatisfiable, and each further level refers to the one before. So every value can be completed.
 */
final class SchemaRefResolver {
    private static final int MAX_RECURSION = 16;
    private static final Pattern PERCENT_ESCAPE = Pattern.compile("%([0-7]\\p{XDigit})");

    /** A reference with the keywords next to it. */
    private record RefSite(String reference, ObjectNode keywords) {}

    private final JsonNode root;
    private final CompileBudget budget;
    private final BiFunction<JsonNode, String, Grammar> compiler;
    private final List<RefSite> expanding = new ArrayList<>();
    private final List<RefSite> recursive = new ArrayList<>();
    /** The grammars of {@link #recursive} at the last finished level. */
    private List<Optional<Grammar>> previousLevel = List.of();
    /** Whether this is the first pass, which finds the recursive definitions. */
    private boolean discovering = true;

    SchemaRefResolver(JsonNode root, CompileBudget budget, BiFunction<JsonNode, String, Grammar> compiler) {
        this.root = root;
        this.budget = budget;
        this.compiler = compiler;
    }

    /**
     * Compiles the whole schema. It counts against the size budget only once, regardless of the number of unrolled
     * levels.
     */
    Grammar unrolled(Supplier<Grammar> compileRoot) {
        CompileBudget.Size before = budget.size();
        Optional<Grammar> flat = RefusedSchema.ifSatisfiable(compileRoot);
        if (flat.isPresent() && recursive.isEmpty()) {
            return flat.get();
        }
        discovering = false;
        for (int level = 0; level < MAX_RECURSION; level++) {
            budget.rewind(before);
            List<Optional<Grammar>> grammars = new ArrayList<>();
            // expanding one definition may find another
            while (grammars.size() < recursive.size()) {
                RefSite use = recursive.get(grammars.size());
                grammars.add(RefusedSchema.ifSatisfiable(() -> Grammar.shared(expand(use, use.reference))));
            }
            previousLevel = grammars;
        }
        return compileRoot.get();
    }

    /** The grammar of a schema with {@code $ref}. */
    Grammar compileRef(ObjectNode schema, boolean inUniqueItems, String path) {
        RefSite use = new RefSite(schema.remove("$ref").asText(), schema);
        if (!recursive.contains(use)) {
            if (!expanding.contains(use)) {
                return expand(use, path);
            }
            recursive.add(use);
        }
        if (inUniqueItems) {
            throw RefusedSchema.unsupported(path, "$ref", " to a recursive schema within uniqueItems: use a list");
        }
        if (discovering) {
            // Throwing here would hide the rest of the schema. The result of this pass is discarded.
            return JsonGrammar.VALUE;
        }
        int index = recursive.indexOf(use);
        return (index < previousLevel.size() ? previousLevel.get(index) : Optional.<Grammar>empty())
                .orElseThrow(() -> RefusedSchema.unsatisfiable(
                        path,
                        "the recursive schema " + use.reference + " has no value of at most " + MAX_RECURSION
                                + " levels"));
    }

    private Grammar expand(RefSite use, String path) {
        JsonNode target = budget.countEntries(target(use.reference, path));
        expanding.add(use);
        try {
            return compiler.apply(Keywords.merged(use.keywords, target, "$ref", use.reference), use.reference);
        } finally {
            expanding.remove(expanding.size() - 1);
        }
    }

    JsonNode target(String reference, String path) {
        if (!reference.equals("#") && !reference.startsWith("#/")) {
            throw RefusedSchema.unsupported(path, "$ref", " outside this schema: use a pointer such as #/$defs/Name");
        }
        budget.countCharacters(reference);
        JsonNode target = root.at(reference.substring(1));
        if (target.isMissingNode()) {
            target = root.at(PERCENT_ESCAPE
                    .matcher(reference.substring(1))
                    .replaceAll(
                            code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16)))));
        }
        if (target.isMissingNode()) {
            throw RefusedSchema.invalid(path + "/$ref", "a pointer to a part of the schema, unlike " + reference);
        }
        return target;
    }
}

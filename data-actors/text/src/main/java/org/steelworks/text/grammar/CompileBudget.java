package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;

/** The limits that all schemas of one request share, which bound the time and memory of compiling them. */
final class CompileBudget {
    static final int MAX_CHARACTERS = 250_000;

    private static final int MAX_SCHEMAS = 5000;
    private static final int MAX_ENTRIES = 50_000;
    private static final int MAX_STEPS = 2_000_000;

    /** The size of the schemas that have been read. */
    record Size(int schemas, int entries, int characters) {}

    private int schemas;
    private int entries;
    private int characters;
    private long steps;

    void countSchema() {
        if (++schemas > MAX_SCHEMAS) {
            throw RefusedSchema.tooLarge("it has more than " + MAX_SCHEMAS + " subschemas, with each $ref expanded");
        }
    }

    /** Charges for the entries of a list or an object before they are read. */
    JsonNode countEntries(JsonNode container) {
        entries += container.size();
        if (entries > MAX_ENTRIES) {
            throw RefusedSchema.tooLarge("it has more than " + MAX_ENTRIES + " keywords, properties and enum values");
        }
        return container;
    }

    void countCharacters(String text) {
        characters += text.length();
        if (characters > MAX_CHARACTERS) {
            throw RefusedSchema.tooLarge("its names and values have more than " + MAX_CHARACTERS + " characters");
        }
    }

    /** Charges for work on automata, and returns whether it is within the limit. A step is about one transition. */
    boolean tryCharge(long work) {
        steps += Math.min(work, MAX_STEPS + 1);
        return steps <= MAX_STEPS;
    }

    Size size() {
        return new Size(schemas, entries, characters);
    }

    /**
     * Restores an earlier size before the same schemas are recompiled. The cost of automaton operations is not
     * refunded.
     */
    void rewind(Size size) {
        schemas = size.schemas;
        entries = size.entries;
        characters = size.characters;
    }
}

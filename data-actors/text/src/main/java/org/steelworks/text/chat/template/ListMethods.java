package org.steelworks.text.chat.template;

import java.util.List;
import java.util.Set;
import org.steelworks.text.chat.template.value.Callable;

/** Python's list methods. Mutating methods fail, as in the sandbox of transformers. */
final class ListMethods {
    private static final Set<String> MUTATORS =
            Set.of("append", "clear", "extend", "insert", "pop", "remove", "reverse", "sort");

    private ListMethods() {}

    /** Returns the bound method, or null if lists have no such method. */
    static Callable named(List<?> list, String name) {
        if (MUTATORS.contains(name)) {
            return (run, args) -> {
                throw run.failure("it changes a list with ." + name + "(), which templates may not");
            };
        }
        return switch (name) {
            case "copy" -> (run, args) -> list;
            case "count" ->
                (run, args) -> {
                    Object value = args.of(run, "count", "value")[0];
                    return list.stream()
                            .filter(element -> Comparison.equal(run, element, value))
                            .count();
                };
            case "index" ->
                (run, args) -> {
                    Object value = args.of(run, "index", "value")[0];
                    for (int i = 0; i < list.size(); i++) {
                        if (Comparison.equal(run, list.get(i), value)) {
                            return (long) i;
                        }
                    }
                    throw run.failure("it asks for the index of a value that is not in the list");
                };
            default -> null;
        };
    }
}

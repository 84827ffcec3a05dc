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
            return (context, args) -> {
                throw context.failure("it changes a list with ." + name + "(), which templates may not");
            };
        }
        return switch (name) {
            case "copy" -> (context, args) -> list;
            case "count" ->
                (context, args) -> {
                    Object value = args.of(context, "count", "value")[0];
                    return list.stream()
                            .filter(element -> Comparison.equal(context, element, value))
                            .count();
                };
            case "index" ->
                (context, args) -> {
                    Object value = args.of(context, "index", "value")[0];
                    for (int i = 0; i < list.size(); i++) {
                        if (Comparison.equal(context, list.get(i), value)) {
                            return (long) i;
                        }
                    }
                    throw context.failure("it asks for the index of a value that is not in the list");
                };
            default -> null;
        };
    }
}

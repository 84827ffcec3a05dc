package org.steelworks.text.chat.template;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.chat.template.value.Callable;
import org.steelworks.text.chat.template.value.RenderContext;
import org.steelworks.text.chat.template.value.Tuple;
import org.steelworks.text.chat.template.value.Values;

/** Python's dict methods. Mutating methods fail, as in the sandbox of transformers. */
final class MapMethods {
    private static final Set<String> MUTATORS = Set.of("clear", "pop", "popitem", "setdefault", "update");

    private MapMethods() {}

    /** Returns the bound method, or null if dicts have no such method. */
    static Callable named(Map<?, ?> map, String name) {
        if (MUTATORS.contains(name)) {
            return (context, args) -> {
                throw context.failure("it changes a map with ." + name + "(), which templates may not");
            };
        }
        return switch (name) {
            case "items" -> (context, args) -> items(context, map);
            case "keys" -> (context, args) -> Values.list(context, map);
            case "values" ->
                (context, args) -> {
                    context.charge(map.size());
                    return new ArrayList<Object>(map.values());
                };
            case "copy" -> (context, args) -> map;
            case "get" ->
                (context, args) -> {
                    Object[] values = args.of(context, "get", "key", "default");
                    Object key = Access.key(context, values[0]);
                    return map.containsKey(key)
                            ? map.get(key)
                            : args.positional().size() > 1 ? values[1] : null;
                };
            default -> null;
        };
    }

    static List<Object> items(RenderContext context, Map<?, ?> map) {
        context.charge(map.size());
        List<Object> items = new ArrayList<>();
        map.forEach((key, value) -> items.add(Tuple.of(key, value)));
        return items;
    }
}

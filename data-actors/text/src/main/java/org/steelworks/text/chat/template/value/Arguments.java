package org.steelworks.text.chat.template.value;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The positional and keyword arguments of a call. */
public record Arguments(List<Object> positional, Map<String, Object> named) {
    public static final Arguments NONE = new Arguments(List.of(), Map.of());

    /** Binds the arguments to a function's parameters. Missing ones are {@link Undefined#ARGUMENT}. */
    public Object[] of(RenderContext context, String function, String... parameters) {
        Object[] values = new Object[parameters.length];
        Arrays.fill(values, Undefined.ARGUMENT);
        if (positional.size() > parameters.length) {
            throw context.failure(
                    function + " is given " + positional.size() + " values and takes " + parameters.length);
        }
        Set<String> unusedKeywords = new HashSet<>(named.keySet());
        for (int i = 0; i < parameters.length; i++) {
            if (i < positional.size()) {
                values[i] = positional.get(i);
            } else if (unusedKeywords.remove(parameters[i])) {
                values[i] = named.get(parameters[i]);
            }
        }
        if (!unusedKeywords.isEmpty()) {
            throw context.failure(function + " is given " + unusedKeywords + ", which it does not take");
        }
        return values;
    }

    /** Drops the leading positional arguments, such as the filter name that is passed to {@code map}. */
    public Arguments dropFirst(int first) {
        return new Arguments(new ArrayList<>(positional.subList(first, positional.size())), named);
    }
}

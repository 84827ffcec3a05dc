package org.steelworks.core.spec;

import java.util.List;

/**
 * Parameters with their own learning rate.
 *
 * @param patterns {@linkplain NamePattern patterns} of parameter names
 * @param lrScale the factor on the scheduled learning rate
 */
public record ParameterGroup(List<String> patterns, double lrScale) {
    public ParameterGroup {
        patterns = List.copyOf(patterns);
    }

    public boolean matches(String parameter) {
        return NamePattern.matchesAny(patterns, parameter);
    }
}

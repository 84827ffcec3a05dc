package org.steelworks.core.recipe.yaml;

/**
 * The source of a setting's value.
 *
 * @param kind the source that took precedence
 * @param detail a location such as {@code recipe.yaml:12}, the variable's name, the full option, or the formula of a
 *     derived value. Empty for built-in values
 */
public record Origin(Kind kind, String detail) {
    /** The sources of a value, from highest to lowest precedence. */
    public enum Kind {
        OPTION("--set"),
        ENVIRONMENT("environment"),
        FILE("file"),
        DERIVED("derived"),
        BUILT_IN("built-in");

        private final String label;

        Kind(String label) {
            this.label = label;
        }
    }

    @Override
    public String toString() {
        if (kind == Kind.OPTION) {
            return detail;
        }
        return detail.isEmpty() ? kind.label : kind.label + " " + detail;
    }
}

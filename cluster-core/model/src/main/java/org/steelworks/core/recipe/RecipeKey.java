package org.steelworks.core.recipe;

import java.util.Set;
import org.steelworks.core.spec.RunKind;

/**
 * The declaration of a recipe key.
 *
 * @param path the dotted key
 * @param defaultValue the default if the key is not set: none, built-in or derived
 * @param kinds the run kinds that read the key
 * @param description the help text for the manual and for editors
 */
record RecipeKey(String path, ValueType type, Fallback defaultValue, Set<RunKind> kinds, String description) {

    /** The default of a key that a recipe does not set. */
    record Fallback(boolean required, boolean derived, Object value) {
        static Fallback mandatory() {
            return new Fallback(true, false, null);
        }

        static Fallback derivedAs(String formula) {
            return new Fallback(false, true, formula);
        }

        static Fallback builtIn(Object value) {
            return new Fallback(false, false, value);
        }
    }

    /** The last part of the path. */
    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }
}

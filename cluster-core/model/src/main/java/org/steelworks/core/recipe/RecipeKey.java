package org.steelworks.core.recipe;

import java.util.Set;
import org.steelworks.core.recipe.type.ValueType;
import org.steelworks.core.spec.RunKind;

/**
 * The declaration of a recipe key.
 *
 * @param path the dotted key
 * @param defaultValue the default if the key is not set: none, built-in or derived
 * @param kinds the run kinds that read the key
 * @param description the help text for the manual and for editors
 */
record RecipeKey(String path, ValueType type, DefaultValue defaultValue, Set<RunKind> kinds, String description) {

    /** The default of a key that a recipe does not set. */
    record DefaultValue(boolean required, boolean derived, Object value) {
        static DefaultValue mandatory() {
            return new DefaultValue(true, false, null);
        }

        static DefaultValue derivedAs(String formula) {
            return new DefaultValue(false, true, formula);
        }

        static DefaultValue builtIn(Object value) {
            return new DefaultValue(false, false, value);
        }
    }

    /** The last part of the path. */
    String name() {
        return path.substring(path.lastIndexOf('.') + 1);
    }
}

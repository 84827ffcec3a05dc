package org.steelworks.core.spec;

import java.util.Locale;

/** The roles that {@code data.fields} can assign to columns of a fine-tuning file. */
public enum FieldRole {
    PROMPT,
    INPUT,
    ANSWER,
    REASONING,
    SYSTEM,
    MESSAGES,
    HISTORY,
    TOOLS,
    CHOSEN,
    REJECTED,
    LABEL;

    /** The common prefix of the roles' recipe keys. */
    public static final String SECTION = "data.fields.";

    /** The dotted key in a recipe. */
    public String recipeKey() {
        return SECTION + name().toLowerCase(Locale.ROOT);
    }
}

package org.steelworks.core.spec;

import java.util.Locale;

/** What a column of a fine-tuning file can be mapped to with {@code data.fields}. */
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

    /** The start of all their recipe keys. */
    public static final String SECTION = "data.fields.";

    /** The dotted key in a recipe. */
    public String recipeKey() {
        return SECTION + name().toLowerCase(Locale.ROOT);
    }
}

package org.steelworks.core.recipe;

/**
 * One error in a recipe.
 *
 * @param location the file and line (such as {@code recipe.yaml:12}), environment variable or option
 * @param key the dotted key, or empty if the error concerns the whole text
 * @param message the error and its cause
 * @param hint how to fix it
 */
public record RecipeProblem(Code code, String location, String key, String message, String hint) {
    /** The kinds of recipe error, each with a code that users can search for. */
    public enum Code {
        UNREADABLE("STEEL-1001"),
        SYNTAX("STEEL-1002"),
        UNKNOWN_KEY("STEEL-1003"),
        WRONG_VALUE("STEEL-1004"),
        MISSING_KEY("STEEL-1005"),
        NOT_SUPPORTED("STEEL-1006"),
        CONTRADICTION("STEEL-1007");

        private final String number;

        Code(String number) {
            this.number = number;
        }

        /** {@code STEEL-nnnn}. */
        public String number() {
            return number;
        }
    }

    @Override
    public String toString() {
        return location + ": " + (key.isEmpty() ? "" : key + ": ") + message + ". " + hint + " [" + code.number() + "]";
    }

    /** Returns a copy whose key is prefixed with the given pipeline stage, numbered from 1. */
    public RecipeProblem inStage(int stageNumber) {
        return new RecipeProblem(
                code,
                location,
                RecipeKeys.STAGES + "." + stageNumber + (key.isEmpty() ? "" : "." + key),
                message,
                hint);
    }
}

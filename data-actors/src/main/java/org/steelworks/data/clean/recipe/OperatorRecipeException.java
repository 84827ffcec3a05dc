package org.steelworks.data.clean.recipe;

/** Thrown for an invalid recipe file. The message gives the file, the line, the error and a suggested fix. */
public final class OperatorRecipeException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final int line;

    OperatorRecipeException(String file, int line, String message) {
        super(file + (line > 0 ? " line " + line : "") + ": " + message);
        this.file = file;
        this.line = line;
    }

    /** Returns the file path as it was passed to the reader. */
    public String file() {
        return file;
    }

    /** The 1-based line number, or 0 if the error concerns the whole file. */
    public int line() {
        return line;
    }
}

package org.steelworks.ops.workflow.text;

/** Formats the arguments of a suggested command. */
public final class ShellArgument {
    private ShellArgument() {}

    /** Quotes text as one shell argument, if it needs quotes. */
    public static String of(String text) {
        return text.matches("[\\w./@+-]+") ? text : "'" + text.replace("'", "'\\''") + "'";
    }
}

package org.steelworks.core.database;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Formats a database error for use inside a sentence. */
public final class DatabaseErrorText {
    /** A password may contain spaces, so a URL extends to the end of the line. */
    private static final Pattern URL = Pattern.compile("jdbc:.*");

    private DatabaseErrorText() {}

    /** The first line of a failure's message, without its full stop and without the secrets of a quoted URL. */
    public static String of(Throwable failure) {
        String message = failure.getMessage() == null ? "" : failure.getMessage();
        String line = message.lines().findFirst().orElse("").strip();
        line = URL.matcher(line).replaceFirst(url -> Matcher.quoteReplacement(redact(url.group())));
        String part = line.endsWith(".") ? line.substring(0, line.length() - 1) : line;
        return part.isEmpty() ? "no reason given" : part;
    }

    /** Removes the credentials and options of a JDBC URL. */
    static String redact(String url) {
        return url.replaceFirst("[;?].*", "").replaceFirst("//[^/]*@", "//");
    }
}

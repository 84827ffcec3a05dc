package org.steelworks.data.read.input;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Collects skipped files, and summarizes each reason once with a count and an example. Not thread-safe. */
public final class SkippedFiles {
    /** Reasons that differ only in numbers are grouped together. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    private static final Pattern NUMBERS_AND_QUOTES = Pattern.compile("[0-9]+|\"[^\"]*\"");

    private record Cause(String why, List<Path> files) {}

    private final Map<String, Cause> causes = new LinkedHashMap<>();
    private final Map<String, Cause> partialSkips = new LinkedHashMap<>();

    /** @param reason the reason as a clause, such as {@code it is empty} */
    public void add(Path file, String reason) {
        causes.computeIfAbsent(NUMBERS.matcher(reason).replaceAll("0"), kind -> new Cause(reason, new ArrayList<>()))
                .files()
                .add(file);
    }

    /** Notes a part of a file that is not read, such as {@code skipped sheet "Notes"}. */
    public void addPartialSkip(Path file, String note) {
        partialSkips
                .computeIfAbsent(
                        NUMBERS_AND_QUOTES.matcher(note).replaceAll("0"), kind -> new Cause(note, new ArrayList<>()))
                .files()
                .add(file);
    }

    /** Returns one message per reason, most frequent first. */
    public List<String> summarize() {
        Stream<String> whole = causes.values().stream()
                .sorted((a, b) -> Integer.compare(b.files().size(), a.files().size()))
                .map(cause -> summarize(cause.why(), cause.files()));
        Stream<String> partial = partialSkips.values().stream()
                .map(part -> DisplayName.of(part.files().get(0)) + ": " + part.why()
                        + (part.files().size() == 1
                                ? ""
                                : " (and " + (part.files().size() - 1) + " more like this)"));
        return Stream.concat(whole, partial).toList();
    }

    private static String summarize(String reason, List<Path> files) {
        return files.size() == 1
                ? DisplayName.of(files.get(0)) + " was skipped: " + reason
                : String.format(
                        "%,d files were skipped, such as %s: %s", files.size(), DisplayName.of(files.get(0)), reason);
    }
}

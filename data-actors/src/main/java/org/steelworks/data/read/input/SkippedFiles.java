package org.steelworks.data.read.input;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects skipped files, and summarizes each reason once with a count and the first names. Not thread-safe. */
public final class SkippedFiles {
    /** Reasons that differ only in numbers are grouped together. */
    private static final Pattern NUMBERS = Pattern.compile("[0-9]+");

    private static final Pattern NUMBERS_AND_QUOTES = Pattern.compile("[0-9]+|\"[^\"]*\"");

    /** Keeps a message to a few lines. */
    private static final int MAX_NAMES = 10;

    private record Cause(String why, List<Path> files) {}

    private final Map<String, Cause> causes = new LinkedHashMap<>();
    private final Map<String, Cause> partialSkips = new LinkedHashMap<>();

    /** @param reason the reason as a clause, such as {@code it is empty} */
    public void add(Path file, String reason) {
        causes.computeIfAbsent(NUMBERS.matcher(reason).replaceAll("0"), kind -> new Cause(reason, new ArrayList<>()))
                .files()
                .add(file);
    }

    public void addAll(SkippedFiles other) {
        other.causes.values().forEach(cause -> cause.files().forEach(file -> add(file, cause.why())));
        other.partialSkips.values().forEach(part -> part.files().forEach(file -> addPartialSkip(file, part.why())));
    }

    /** The files that are skipped whole. */
    public List<Path> files() {
        return causes.values().stream().flatMap(cause -> cause.files().stream()).toList();
    }

    /** Removes the files that pass a test, so that the caller can use them or give another reason. Sorts them by path. */
    public List<Path> take(Predicate<Path> test) {
        Set<Path> taken = new HashSet<>();
        for (Cause cause : causes.values()) {
            cause.files().stream().filter(test).forEach(taken::add);
            cause.files().removeIf(taken::contains);
        }
        causes.values().removeIf(cause -> cause.files().isEmpty());
        return taken.stream().sorted().toList();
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
        String first = DisplayName.of(files.get(0));
        if (files.size() == 1) {
            return first + " was skipped: " + reason;
        }
        String others = files.stream()
                .skip(1)
                .sorted()
                .limit(MAX_NAMES - 1)
                .map(file -> DisplayName.of(file.getFileName()))
                .collect(Collectors.joining(", "));
        return String.format(
                Locale.ROOT,
                "%,d files were skipped, such as %s: %s (also %s%s)",
                files.size(),
                first,
                reason,
                others,
                files.size() > MAX_NAMES ? " and more" : "");
    }
}

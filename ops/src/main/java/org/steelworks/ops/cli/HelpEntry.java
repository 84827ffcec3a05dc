package org.steelworks.ops.cli;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What the resource {@code help.txt} says about one command. The resource describes its own format. It is read only
 * when help is printed, and has no effect on parsing.
 *
 * @param usage the arguments of the synopsis, if they replace the generated ones
 */
record HelpEntry(Optional<String> usage, List<Example> examples, List<Group> groups) {
    /** The name of the entry with the groups that several commands share. */
    static final String SHARED = "shared";

    static final HelpEntry NONE = new HelpEntry(Optional.empty(), List.of(), List.of());

    private static final String RESOURCE = "help.txt";

    record Example(String purpose, List<String> commands) {}

    record Group(String heading, List<String> optionNames) {}

    /** Returns the entries by the name of their command, such as {@code data add}. */
    static Map<String, HelpEntry> readAll() {
        try (InputStream in = Objects.requireNonNull(HelpEntry.class.getResourceAsStream(RESOURCE), RESOURCE)) {
            return parseAll(new String(in.readAllBytes(), StandardCharsets.UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    static Map<String, HelpEntry> parseAll(String text) {
        Map<String, HelpEntry> entries = new LinkedHashMap<>();
        for (String section : text.split("(?m)^(?=\\[)", -1)) {
            List<String> lines = section.lines()
                    .filter(line -> !line.isBlank() && !line.startsWith(";"))
                    .toList();
            if (!lines.isEmpty()) {
                String name = lines.get(0).replaceAll("^\\[|]$", "");
                if (entries.put(name, parse(lines.subList(1, lines.size()))) != null) {
                    throw new IllegalArgumentException(RESOURCE + " has two entries [" + name + "]: merge them");
                }
            }
        }
        return entries;
    }

    private static HelpEntry parse(List<String> lines) {
        Optional<String> usage = Optional.empty();
        List<Example> examples = new ArrayList<>();
        List<Group> groups = new ArrayList<>();
        for (String line : lines) {
            String[] parts = line.split(": ", 2);
            if (line.startsWith("# ")) {
                examples.add(new Example(line.substring(2), new ArrayList<>()));
            } else if (line.startsWith("steel ") && !examples.isEmpty()) {
                examples.get(examples.size() - 1).commands().add(line);
            } else if (line.startsWith("Usage: ")) {
                usage = Optional.of(parts[1]);
            } else if (parts.length == 2) {
                groups.add(new Group(parts[0], List.of(parts[1].split(" +", -1))));
            } else {
                throw new IllegalArgumentException(
                        RESOURCE + ": '" + line + "' is neither a usage, a group nor a part of an example");
            }
        }
        return new HelpEntry(usage, examples, groups);
    }
}

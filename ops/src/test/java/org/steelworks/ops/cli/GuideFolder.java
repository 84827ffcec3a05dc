package org.steelworks.ops.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.ops.testkit.TinyModel;

/** A folder in which a test follows a guide. */
public record GuideFolder(Path dir) {
    /** Splits a command line at spaces. In it, {@code ./} stands for this folder. */
    public List<String> arguments(String line) {
        return Stream.of(line.split(" +"))
                .map(word -> word.replace("./", dir + "/"))
                .toList();
    }

    /** Runs a command in this process, asserts that it succeeds, and returns its standard output. */
    public String steel(String line) {
        return Steel.ok(arguments(line).toArray());
    }

    public Path write(String name, String text) throws IOException {
        Files.createDirectories(dir.resolve(name).getParent());
        return Files.writeString(dir.resolve(name), text);
    }

    /** Writes JSON lines. In {@code row}, ' stands for a quotation mark and # for the row's number. */
    public void writeRows(String name, int count, String row) throws IOException {
        write(
                name,
                IntStream.range(0, count)
                        .mapToObj(i -> row.replace('\'', '"').replaceAll("(?<!#)#(?!#)", String.valueOf(i)) + "\n")
                        .collect(Collectors.joining()));
    }

    /** Copies files from {@code docs/examples}. */
    public void copyExamples(String... names) throws IOException {
        for (String name : names) {
            write(name, Files.readString(TinyModel.home().resolve("docs/examples/" + name)));
        }
    }

    /** The first YAML block of a guide that contains a text. */
    public static String yamlBlock(String guide, String text) throws IOException {
        return Pattern.compile("(?s)```yaml\n(.*?)```")
                .matcher(Files.readString(TinyModel.home().resolve("docs/guides/" + guide)))
                .results()
                .map(block -> block.group(1))
                .filter(block -> block.contains(text))
                .findFirst()
                .orElseThrow(() -> new AssertionError(guide + " has no YAML block with " + text));
    }
}

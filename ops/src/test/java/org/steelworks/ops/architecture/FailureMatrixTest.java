package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that every numbered fault has a row in docs/internals/fault-tests.md, and a test annotated with its number. */
class FailureMatrixTest {
    private static final List<Integer> ALL =
            IntStream.rangeClosed(1, 71).boxed().toList();
    private static final Path HOME = Path.of("..");
    private static final Pattern ROW = Pattern.compile("(?m)^\\| ([0-9][0-9–, ]*) \\|");
    private static final Pattern MARK = Pattern.compile("(?m)^ *@Faults\\(\\{?([0-9, ]+)}?\\)$");

    @Test
    void shouldHaveARowForEachFault() throws IOException {
        assertThat(numbers(ROW, HOME.resolve("docs/internals/fault-tests.md"))).containsExactlyElementsOf(ALL);
    }

    @Test
    void shouldHaveATestForEachFault() throws IOException {
        Set<Integer> tested = new TreeSet<>();
        for (String module :
                List.of("cluster-core/model", "cluster-core", "data-actors", "gpu-actors", "checkpoint", "ops")) {
            try (Stream<Path> files = Files.walk(HOME.resolve(module).resolve("src/test/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    tested.addAll(numbers(MARK, file));
                }
            }
        }
        assertThat(tested).containsExactlyElementsOf(ALL);
    }

    private static Set<Integer> numbers(Pattern list, Path file) throws IOException {
        Set<Integer> numbers = new TreeSet<>();
        list.matcher(Files.readString(file)).results().forEach(found -> {
            for (String range : found.group(1).split(", ")) {
                String[] ends = range.split("–");
                IntStream.rangeClosed(Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1]))
                        .forEach(numbers::add);
            }
        });
        return numbers;
    }
}

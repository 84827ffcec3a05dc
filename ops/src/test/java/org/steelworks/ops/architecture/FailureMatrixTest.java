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
import org.steelworks.ops.testkit.MavenModules;

/** Checks that every numbered fault has a row in docs/internals/fault-tests.md, and a test annotated with its number. */
class FailureMatrixTest {
    private static final List<Integer> ALL_FAULT_NUMBERS =
            IntStream.rangeClosed(1, 71).boxed().toList();
    private static final Path REPO_ROOT = Path.of("..");
    private static final Pattern TABLE_ROW = Pattern.compile("(?m)^\\| ([0-9][0-9–, ]*) \\|");
    private static final Pattern FAULTS_ANNOTATION = Pattern.compile("(?m)^ *@Faults\\(\\{?([0-9, ]+)}?\\)$");

    @Test
    void shouldHaveARowForEachFault() throws IOException {
        assertThat(faultNumbers(TABLE_ROW, REPO_ROOT.resolve("docs/internals/fault-tests.md")))
                .containsExactlyElementsOf(ALL_FAULT_NUMBERS);
    }

    @Test
    void shouldHaveATestForEachFault() throws IOException {
        Set<Integer> tested = new TreeSet<>();
        for (String module : MavenModules.all()) {
            try (Stream<Path> files = Files.walk(REPO_ROOT.resolve(module).resolve("src/test/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    tested.addAll(faultNumbers(FAULTS_ANNOTATION, file));
                }
            }
        }
        assertThat(tested).containsExactlyElementsOf(ALL_FAULT_NUMBERS);
    }

    private static Set<Integer> faultNumbers(Pattern pattern, Path file) throws IOException {
        Set<Integer> faultNumbers = new TreeSet<>();
        pattern.matcher(Files.readString(file)).results().forEach(match -> {
            for (String range : match.group(1).split(", ")) {
                String[] bounds = range.split("–");
                IntStream.rangeClosed(Integer.parseInt(bounds[0]), Integer.parseInt(bounds[bounds.length - 1]))
                        .forEach(faultNumbers::add);
            }
        });
        return faultNumbers;
    }
}

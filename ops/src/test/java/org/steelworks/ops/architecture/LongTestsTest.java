package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code steel test --long} runs every test that the default run excludes. */
class LongTestsTest {
    private static final Path REPO_ROOT = Path.of("..");
    private static final Pattern LONG_TEST_MARKER =
            Pattern.compile("(?m)^ *@Tag\\(\"long\"\\)$|^(final )?class .* implements Fuzzed");

    @Test
    void shouldListAllLongTestsAndNoDeletedOnes() throws IOException {
        List<String> listed = Files.readAllLines(REPO_ROOT.resolve(".ci/long-tests")).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .map(line -> line.split(" +"))
                .map(words -> words[0] + " " + words[1] + ".java")
                .toList();
        List<String> all = new ArrayList<>();
        List<String> tagged = new ArrayList<>();
        for (String module : List.of(
                "cluster-core/model",
                "cluster-core",
                "data-actors/text",
                "data-actors",
                "gpu-actors",
                "checkpoint",
                "eval",
                "ops")) {
            try (Stream<Path> files = Files.walk(REPO_ROOT.resolve(module).resolve("src/test/java"))) {
                for (Path file : files.filter(path -> !path.endsWith("Fuzzed.java"))
                        .filter(Files::isRegularFile)
                        .toList()) {
                    all.add(module + " " + file.getFileName());
                    if (LONG_TEST_MARKER.matcher(Files.readString(file)).find()) {
                        tagged.add(module + " " + file.getFileName());
                    }
                }
            }
        }

        assertThat(listed).containsAll(tagged).isSubsetOf(all);
    }
}

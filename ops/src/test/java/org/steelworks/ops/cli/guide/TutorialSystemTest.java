package org.steelworks.ops.cli.guide;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the tutorial by running its {@code sh} blocks in a shell. Each line of a {@code text} block must match an
 * output line of the preceding {@code sh} block, with "…" as a wildcard. {@link OwnTextSystemTest} is the fast
 * counterpart.
 */
@Tag("long")
@Timeout(900)
class TutorialSystemTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern BLOCK = Pattern.compile("(?ms)^```(sh|text)\n(.*?)^```");

    @TempDir
    private Path folder;

    @Test
    void shouldPrintWhatTheTutorialShows() throws Exception {
        GuideShell shell = new GuideShell(folder);
        for (String name : List.of("LICENSE", "docs")) {
            Files.createSymbolicLink(folder.resolve(name), HOME.resolve(name));
        }
        String tutorial = Files.readString(HOME.resolve("docs/guides/tutorial.md"));

        List<String> all = new ArrayList<>();
        List<String> printed = List.of();
        for (MatchResult block : BLOCK.matcher(tutorial).results().toList()) {
            if (block.group(1).equals("sh")) {
                printed = shell.run(block.group(2));
                all.addAll(printed);
            } else {
                for (String expected : block.group(2).lines().toList()) {
                    assertThat(printed).as(expected).anyMatch(pattern(expected).asMatchPredicate());
                }
            }
        }

        List<String> hashes =
                all.stream().filter(line -> line.startsWith("sha256 ")).toList();
        assertThat(hashes).as("both runs end with the same weights").hasSize(2).containsOnly(hashes.get(0));
    }

    private static Pattern pattern(String expected) {
        return Pattern.compile(
                Stream.of(expected.split("…", -1)).map(Pattern::quote).collect(Collectors.joining(".*")));
    }
}

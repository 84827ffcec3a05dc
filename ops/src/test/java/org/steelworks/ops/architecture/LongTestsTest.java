package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.testkit.MavenModules;

/** Checks that {@code steel test --long} runs every test that {@code --all} excludes. */
class LongTestsTest {
    private static final Path REPO_ROOT = Path.of("..");
    private static final Pattern LONG_TEST_MARKER =
            Pattern.compile("(?m)^ *@Tag\\(\"long\"\\)$|^(final )?class .* implements Fuzzed");

    private record Row(int slice, double minutes, String test, boolean hasProperties) {}

    private static List<Row> rows() throws Exception {
        return CiScript.run("long-slices.sh", REPO_ROOT, "slice_rows .ci/long-tests").stream()
                .map(line -> line.split(" +"))
                .map(words -> new Row(
                        Integer.parseInt(words[0]),
                        Double.parseDouble(words[1].replace("~", "")),
                        words[2] + " " + words[3] + ".java",
                        words.length > 4))
                .toList();
    }

    @Test
    void shouldNumberSlicesConsecutivelyAndKeepEachWithinTwentyMinutes() throws Exception {
        Map<Integer, Double> minutes = new TreeMap<>();
        rows().forEach(row -> minutes.merge(row.slice(), row.minutes(), Double::sum));

        assertThat(minutes).allSatisfy((slice, sum) -> {
            assertThat(slice).isBetween(1, minutes.size());
            assertThat(sum).as("minutes of slice %d", slice).isLessThanOrEqualTo(20);
        });
    }

    @Test
    void shouldGiveEachRowOnlyItsOwnProperties(@TempDir Path folder) throws Exception {
        Files.writeString(
                folder.resolve("table"),
                """
                # a comment
                1  1 ops  ATest
                1  1 ops  BTest seconds=9 # another comment
                1  1 eval CTest
                1  1 ops  DTest seconds=3 kills=2
                11 1 ops  ETest
                """);

        assertThat(CiScript.run("long-slices.sh", folder, "slice_rows table 1 | maven_calls"))
                .containsExactly(
                        "-pl ops,eval -Dtest=ATest,CTest -Dsurefire.groups=long",
                        "-pl ops -Dtest=BTest -Dseconds=9",
                        "-pl ops -Dtest=DTest -Dseconds=3 -Dkills=2");
    }

    @Test
    void shouldDeriveTheSliceAndSeedFromTheCommit(@TempDir Path folder) throws Exception {
        Files.writeString(Files.createDirectory(folder.resolve(".ci")).resolve("long-tests"), "1\n2\n3\n");
        String slices = "git() { echo $count; }; for count in 7 8 9; do slice_of_commit .; done";

        assertThat(CiScript.run("long-slices.sh", folder, slices)).containsExactly("2", "3", "1");
        assertThat(CiScript.run("long-slices.sh", folder, "git() { echo 00000ffabc; }; seed_of_commit ."))
                .containsExactly("255");
        assertThat(CiScript.run("long-slices.sh", folder, "git() { false; }; slice_of_commit .; seed_of_commit ."))
                .containsExactly("1", "0");
    }

    @Test
    void shouldRunTheSliceInCiWhileThereIsTimeForIt(@TempDir Path folder) throws Exception {
        assertThat(runCi(folder, 55, 0))
                .containsExactly("test --all", "test --long --slice 1 -Dsteel.checks", "exit code 0");
    }

    @Test
    void shouldNameTheSliceThatCiHasNoTimeFor(@TempDir Path folder) throws Exception {
        assertThat(runCi(folder, 80, 0))
                .containsExactly(
                        "test --all",
                        "steel test: left out, because --all took 80 of CI's 90 minutes: ./steel test --long --slice 1",
                        "exit code 0");
    }

    @Test
    void shouldFailCiAfterASlowFailure(@TempDir Path folder) throws Exception {
        assertThat(runCi(folder, 80, 1)).containsExactly("test --all", "exit code 1");
    }

    /** Runs {@code .ci/run} with a launcher that prints its arguments and advances the clock. */
    private static List<String> runCi(Path folder, int minutes, int exitCode) throws Exception {
        String commands =
                """
                mkdir -p project/.ci && cd project && cp "$home/.ci/run" "$0" .ci
                echo 1 >.ci/long-tests && echo 0 >clock
                echo 'cat clock' >date
                echo 'echo "$*"; echo %d >clock; exit %d' >steel
                chmod +x date steel
                PATH=$PWD:$PATH .ci/run; echo "exit code $?"
                """;
        return CiScript.run("long-slices.sh", folder, commands.formatted(minutes * 60, exitCode));
    }

    @Test
    void shouldListAllLongTestsAndNoDeletedOnes() throws Exception {
        List<String> all = new ArrayList<>();
        List<String> tagged = new ArrayList<>();
        for (String module : MavenModules.all()) {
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

        assertThat(rows()).map(Row::test).containsAll(tagged).isSubsetOf(all);
        assertThat(rows())
                .as("a row without properties runs only tagged tests")
                .filteredOn(row -> !row.hasProperties())
                .map(Row::test)
                .isSubsetOf(tagged);
    }

    /** Maven would run that class once for each row of the table, and nothing else. */
    @Test
    void shouldRefuseToNameATestBesideTheTable() throws Exception {
        String commands = "fail() { echo \"$1\"; exit; }; need_maven() { fail accepted; }; run_tests --long -Dtest=A";

        assertThat(CiScript.run("tests.sh", REPO_ROOT, commands))
                .first()
                .asString()
                .startsWith("-Dtest cannot be combined with --long");
    }
}

package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.testkit.MavenModules;

/** Checks how {@code steel test} finds and lists the tests that a user or machine cannot run. */
class TestNeedsTest {
    private static final Path REPO_ROOT = Path.of("..").toAbsolutePath();
    private static final Map<String, Pattern> FIXTURES_BY_NEED = Map.of(
            "root",
            Pattern.compile("new Lab(Run|Cluster)?\\(|LabRun\\.withSharedDatabase|\"(unshare|nsenter)\""),
            "chromium",
            Pattern.compile("new TestBrowser\\("),
            "postgresql",
            Pattern.compile("PostgresServer\\.start\\("),
            "ssh",
            Pattern.compile("new SshMachine\\("),
            "openssl",
            Pattern.compile("\"openssl\""),
            "strace",
            Pattern.compile("\"strace\""),
            "compiler",
            Pattern.compile("ProcessBuilder\\(\\s*\"g\\+\\+\""),
            "python",
            Pattern.compile("docs/examples/\\w+\\.py"),
            "bubblewrap",
            Pattern.compile("PythonSandbox\\.open\\(\\)"));

    @TempDir
    private Path folder;

    @Test
    void shouldTagEveryTestWhoseFixtureNeedsRootOrAPackage() throws IOException {
        for (String module : MavenModules.all()) {
            try (Stream<Path> files = Files.walk(REPO_ROOT.resolve(module).resolve("src/test/java"))) {
                for (Path file : files.filter(path -> path.toString().endsWith("Test.java"))
                        .filter(path -> !path.endsWith("TestNeedsTest.java"))
                        .toList()) {
                    assertThat(missingTags(Files.readString(file)))
                            .as("tags that %s lacks", file.getFileName())
                            .isEmpty();
                }
            }
        }
    }

    private static List<String> missingTags(String source) {
        // root installs every package, so a class that needs root declares nothing else
        if (source.contains("\n" + tag("needs-root"))) {
            return List.of();
        }
        return FIXTURES_BY_NEED.entrySet().stream()
                .filter(need -> need.getValue().matcher(source).find())
                .map(need -> tag("needs-" + need.getKey()))
                .filter(tag -> !source.contains(tag))
                .toList();
    }

    @Test
    void shouldProbeForNamespacesAsRoot() throws Exception {
        assertThat(shell("id() { echo 0; }; unshare() { true; }; unmet_needs"))
                .noneMatch(line -> line.startsWith("needs-root"));
        assertThat(shell("id() { echo 0; }; unshare() { echo not permitted; false; }; unmet_needs"))
                .contains("needs-root this system forbids namespaces or mounts (not permitted)");
    }

    @Test
    void shouldKnowEveryNeed() throws Exception {
        assertThat(shell("all_needs | tr , '\\n' | cut -d- -f2"))
                .containsExactlyInAnyOrderElementsOf(FIXTURES_BY_NEED.keySet());
    }

    @Test
    void shouldNameWhatAnotherUserLacks() throws Exception {
        assertThat(shell("id() { echo 1000; }; PATH=/nonexistent; unmet_needs"))
                .map(line -> line.substring(0, line.indexOf(' ')))
                .contains("needs-root", "needs-ssh", "needs-openssl", "needs-bubblewrap");
    }

    @Test
    void shouldListOnlyTestsThatWouldHaveRun() throws Exception {
        Path sources = Files.createDirectories(folder.resolve("module/src/test/java/org/sample"));
        String need = tag("needs-x");
        Files.writeString(sources.resolve("ATest.java"), need + "class ATest {\n void a() {}\n}\n");
        Files.writeString(
                sources.resolve("BTest.java"), "class BTest {\n" + need + " void b() {}\n void free() {}\n}\n");
        Files.writeString(sources.resolve("CTest.java"), tag("long") + need + "final class CTest {\n}\n");
        String reason = "steel test: left out, because x is missing:";

        assertThat(leftOut("")).containsExactly(reason, "ATest", "BTest#b");
        assertThat(leftOut("org.sample.CTest,ATest#a")).containsExactly(reason, "ATest", "CTest");
        assertThat(leftOut("**/sample/*Test,!A*")).containsExactly(reason, "BTest#b", "CTest");
        assertThat(leftOut("BTest#free+b")).containsExactly(reason, "BTest#b");
        assertThat(leftOut("BTest#free,OtherTest")).isEmpty();
    }

    private static String tag(String name) {
        return "@Tag(\"" + name + "\")\n";
    }

    private List<String> leftOut(String selection) throws Exception {
        return shell("echo needs-x x is missing | list_left_out '" + selection + "'");
    }

    private List<String> shell(String commands) throws Exception {
        return CiScript.run("test-needs.sh", folder, commands);
    }
}

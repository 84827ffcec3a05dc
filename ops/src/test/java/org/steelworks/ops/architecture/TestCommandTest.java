package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.testkit.TinyModel;

/**
 * Runs {@code steel test} with Git, Maven and PIT, on the real build files and a few invented classes. The short forms are
 * {@link AffectedTestsTest} and {@link MutationsTest}.
 */
@Tag("long")
@Timeout(900)
class TestCommandTest {
    private static final String MODULE = "cluster-core/model";

    @TempDir
    Path dir;

    private record Outcome(int exitCode, String output) {}

    @BeforeEach
    void commitProject() throws Exception {
        Outcome copy = shell("cd \"$CHECKOUT\"; tar -cf - steel .gitignore .mvn .ci pom.xml */pom.xml */*/pom.xml"
                + " | tar -C \"$OLDPWD\" -xf -");
        assertThat(copy.exitCode()).as(copy.output()).isZero();
        writeLimit("workers <= 8");
        writeTest(MODULE, "LimitTest", "Limit.allows(1) && !Limit.allows(9)");
        writeTest("data-actors/text", "UnrelatedTest", "false");
        Outcome commit = shell("git init -q; git add .; git -c user.name=a -c user.email=a@example.org commit -qm a");
        assertThat(commit.exitCode()).as(commit.output()).isZero();
    }

    @Test
    void shouldFindAPlantedBugAndLeaveOutAnUnrelatedTest() throws Exception {
        writeLimit("workers <= 9");

        Outcome test = shell("./steel test --since HEAD -pl " + MODULE + ",data-actors/text");

        assertThat(test.output())
                .contains("failed: org.steelworks.limit.LimitTest", "left out: 1 of 1 in data-actors/text")
                .contains("1 run, 1 failed");
        assertThat(test.exitCode()).isOne();
    }

    /** No test tries 8 workers, so the mutant {@code workers < 8} survives. */
    @Test
    void shouldReportTheMutantThatNoTestKills() throws Exception {
        Outcome test = shell("./steel test --mutations limit");

        assertThat(test.output()).contains("limit: 2 of 3 mutants killed", "target/pit-reports/limit/index.html");
        assertThat(test.exitCode()).isZero();
    }

    private void writeLimit(String condition) throws Exception {
        write(MODULE + "/src/main", "Limit", "static boolean allows(int workers) { return " + condition + "; }");
    }

    private void writeTest(String module, String name, String condition) throws Exception {
        String junit = "org.junit.jupiter.api.";
        write(
                module + "/src/test",
                name,
                "@" + junit + "Test void test() { " + junit + "Assertions.assertTrue(" + condition + "); }");
    }

    private void write(String sources, String name, String body) throws Exception {
        Path folder = Files.createDirectories(dir.resolve("project/" + sources + "/java/org/steelworks/limit"));
        Files.writeString(
                folder.resolve(name + ".java"), "package org.steelworks.limit; class " + name + " { " + body + " }");
    }

    private Outcome shell(String script) throws Exception {
        Path log = dir.resolve("shell.log");
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script)
                .directory(Files.createDirectories(dir.resolve("project")).toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().put("CHECKOUT", TinyModel.home().toString());
        Process process = builder.start();
        try {
            return new Outcome(process.waitFor(), Files.readString(log));
        } finally {
            SteelProcess.kill(process);
        }
    }
}

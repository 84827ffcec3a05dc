package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TestVerdictTest {
    /** Maven exits with 0 in all these cases, because it is told to continue after failed tests. */
    @ParameterizedTest
    @CsvSource({"0, 0, 0", "1, 0, 1", "0, 1, 1"})
    void shouldFailAfterAnAssertionOrAnException(int failures, int errors, String exitCode, @TempDir Path folder)
            throws Exception {
        String commands = "report() { echo 'Tests run: 10, Failures: " + failures + ", Errors: " + errors + "'; };"
                + " home=. state=. log=log result=0 runner=report; maven_tests test >/dev/null; echo $result";

        assertThat(CiScript.run("tests.sh", folder, commands)).containsExactly(exitCode);
    }

    @ParameterizedTest
    @CsvSource({
        "nothing, 0, 0",
        "nothing, 1, 1",
        "spotless:check, 0, 1",
        ".ci/lint, 0, 1",
        "steel.checks, 0, 1",
        "surefire:test, 0, 1"
    })
    void shouldFailIfATestOrACheckBesideTheTestsFails(String failing, int failures, int exitCode, @TempDir Path folder)
            throws Exception {
        String commands = """
                report() { echo 'Tests run: 10, Failures: %d, Errors: 0'; }
                nice() { case $* in *%s*) echo 'a finding'; return 1 ;; esac; }
                has_venv() { :; }
                home=. state=. log=log result=0 runner=report given_options= MAVEN_OPTS=
                tests_and_checks; echo "exit $result"
                """.formatted(failures, failing);

        assertThat(CiScript.run("tests.sh", folder, commands))
                .contains(failing.equals("nothing") ? "steel test: Error Prone passed" : "a finding")
                .anyMatch(line -> line.startsWith("Tests run: 10"))
                .endsWith("exit " + exitCode);
    }

    @Test
    void shouldRunTheSimulationsAfterAFailedCheckAndCountTheirFailures(@TempDir Path folder) throws Exception {
        String commands = """
                report() { echo 'Tests run: 10, Failures: 0, Errors: 0, Skipped: 0'; }
                nice() {
                    case $* in *surefire:test) echo 'Tests run: 3, Failures: 1, Errors: 0, Skipped: 0' ;; *) return 1 ;; esac
                }
                home=. state=. log=log result=0 runner=report given_options= MAVEN_OPTS=
                tests_and_checks; summary log "$result" 0
                """;

        assertThat(CiScript.run("tests.sh", folder, commands))
                .anyMatch(line -> line.startsWith("steel test: a simulation failed"))
                .endsWith("steel test: FAILED after 0 min 00 s: 13 run, 1 failed, 0 skipped");
    }

    @ParameterizedTest
    @CsvSource({"'', true", "-Dtest=ClusterSimulationTest, false", "-pl cluster-core, false"})
    void shouldDeferTheSimulationsUnlessTestsAreSelected(String arguments, boolean deferred, @TempDir Path folder)
            throws Exception {
        String commands = """
                report() { printf '%%s\\n' "$@"; }
                nice() { report "$@"; }
                has_venv() { :; }
                home=. state=. log=log result=0 runner=report given_options= MAVEN_OPTS=
                tests_and_checks %s
                """.formatted(arguments);
        String simulations = "org/steelworks/core/**/*SimulationTest.java";

        assertThat(CiScript.run("tests.sh", folder, commands))
                .filteredOn(line -> line.startsWith("-Dsurefire."))
                .isEqualTo(
                        deferred
                                ? List.of(
                                        "-Dsurefire.excludes=" + simulations + ",**/*$*",
                                        "-Dsurefire.includes=" + simulations)
                                : List.of());
    }

    @Test
    void shouldNotClaimThatErrorPronePassedForSelectedModules(@TempDir Path folder) throws Exception {
        String commands = "nice() { :; }; has_venv() { :; }; home=. given_options= MAVEN_OPTS=; static_checks -pl eval";

        assertThat(CiScript.run("tests.sh", folder, commands))
                .endsWith("steel test: left out, because only some modules are selected: Error Prone");
    }
}

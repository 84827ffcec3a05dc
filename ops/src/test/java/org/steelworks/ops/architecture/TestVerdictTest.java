package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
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
}

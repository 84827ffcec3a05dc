package org.steelworks.ops.platform.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.testkit.MavenModules;

/** This test is in the top module, whose class path has all others. */
class DigestedModulesTest {
    @Test
    void shouldDigestEveryModule() throws IOException {
        assertThat(CodeDigest.moduleLocations()).doesNotHaveDuplicates().hasSameSizeAs(MavenModules.all());
    }
}

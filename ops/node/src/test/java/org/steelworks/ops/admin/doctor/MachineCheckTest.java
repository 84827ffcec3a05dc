package org.steelworks.ops.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MachineCheckTest {
    /** If only PYTORCH_LIBRARY_PATH is set, DJL looks for a JNI library flavor that is not on the class path. */
    @Test
    void shouldMentionBothEnvironmentVariablesForACustomLibtorch() {
        assertThat(MachineCheck.LIBTORCH_ADVICE).contains("PYTORCH_LIBRARY_PATH", "PYTORCH_FLAVOR=cpu");
    }
}

package org.steelworks.ops.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MachineCheckTest {
    /** With the path alone, DJL looks for a JNI library of a flavor that is not on the class path. */
    @Test
    void shouldNameBothVariablesForAnotherLibtorch() {
        assertThat(MachineCheck.LIBTORCH_ADVICE).contains("PYTORCH_LIBRARY_PATH", "PYTORCH_FLAVOR=cpu");
    }
}

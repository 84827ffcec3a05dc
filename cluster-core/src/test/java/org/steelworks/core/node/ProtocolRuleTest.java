package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ProtocolRuleTest {
    @Test
    void shouldAcceptEqualVersionsAndReportBothOnAMismatch() {
        assertThat(ProtocolRule.rejectionReason("3.1", "gpu-2", "3.1", "node-1").english())
                .isEmpty();
        assertThat(ProtocolRule.rejectionReason("3.1", "gpu-2", "4.1", "node-1").english())
                .contains("gpu-2 speaks protocol 3.1")
                .contains("the cluster of node-1 4.1")
                .contains("steel version");
        assertThat(ProtocolRule.rejectionReason("3.1", "gpu-2", "", "").english())
                .contains("the cluster one from before there were numbers");
    }
}

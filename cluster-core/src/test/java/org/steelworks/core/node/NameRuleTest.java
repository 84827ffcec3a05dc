package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.NameRule.NamedMember;

class NameRuleTest {
    @Test
    void shouldRejectTheYoungerOfTwoNodesWithTheSameName() {
        NamedMember first = new NamedMember("gpu-2", "10.0.0.2:7701");
        NamedMember second = new NamedMember("gpu-2", "10.0.0.3:7701");

        assertThat(NameRule.refused(List.of(new NamedMember("node-1", "10.0.0.1:7701"), first, second)))
                .singleElement()
                .satisfies(refused -> {
                    assertThat(refused.member()).isEqualTo(second);
                    assertThat(refused.reason().english())
                            .contains("gpu-2")
                            .contains("10.0.0.3:7701 is taken by the node at 10.0.0.2:7701");
                });
        assertThat(NameRule.refused(List.of(first))).isEmpty();
    }
}

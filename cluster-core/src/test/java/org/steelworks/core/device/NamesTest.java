package org.steelworks.core.device;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class NamesTest {
    @Test
    void shouldListAtMostEightNames() {
        assertThat(Names.of(List.of(1, 2, 3, 4, 5, 6, 7, 8))).isEqualTo("1, 2, 3, 4, 5, 6, 7, 8");
        assertThat(Names.of(List.of(1, 2, 3, 4, 5, 6, 7, 8, 9))).isEqualTo("1, 2, 3, 4, 5, 6, 7, 8, …");
    }
}

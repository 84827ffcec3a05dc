package org.steelworks.ops.workflow.check;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ExcerptTest {
    @Test
    void shouldMarkWhereAPartIsCut() {
        int[] text = "assistant".codePoints().toArray();

        assertThat(Excerpt.ofPart(text, 0, 8)).isEqualTo("\"assistan…\"");
        assertThat(Excerpt.ofPart(text, 2, 3)).isEqualTo("\"…sis…\"");
        assertThat(Excerpt.ofPart(text, 2, 90)).isEqualTo("\"…sistant\"");
        assertThat(Excerpt.ofPart(text, 0, 9)).isEqualTo("\"assistant\"");
    }
}

package org.steelworks.eval.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class EvalTaskTest {
    @Test
    void shouldLookUpTasksByName() {
        assertThat(EvalTask.of("cmmlu")).isEqualTo(EvalTask.CMMLU);
        assertThat(EvalTask.of("humaneval")).isEqualTo(EvalTask.HUMANEVAL);
        assertThat(EvalTask.of("ppl")).isEqualTo(EvalTask.PERPLEXITY);
    }

    @Test
    void unknownTasksAreRefused() {
        assertThatThrownBy(() -> EvalTask.of("cmlu"))
                .hasMessageContaining("no task 'cmlu'")
                .hasMessageContaining("cmmlu, ceval, mmlu, gsm8k, humaneval, ppl");
    }
}

package org.steelworks.ops.jobs.eval;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.eval.task.EvalTask;

class EvalTasksTest {
    @Test
    void shouldListEveryTaskInTheRecipeSchema() {
        assertThat(Arrays.stream(EvalTask.values()).map(EvalTask::key)).containsExactlyElementsOf(EvaluationSpec.TASKS);
    }
}

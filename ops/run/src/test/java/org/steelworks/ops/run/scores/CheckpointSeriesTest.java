package org.steelworks.ops.run.scores;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.ops.testkit.TinyModel;

/** Tests which checkpoint is evaluated next while a run is still writing and deleting checkpoints. */
class CheckpointSeriesTest {
    @TempDir
    private Path run;

    @Test
    void shouldEvaluateNewCheckpointsUntilTheRunEnds() throws IOException {
        TinyModel.writeRun(run, 1);
        Files.writeString(run.resolve("recipe.resolved.yaml"), "kind: pretrain\n");
        EvalSpec spec = EvalSpec.of(run, List.of(EvalTask.CMMLU), run, run);
        CheckpointSeries series = CheckpointSeries.of(spec, Clock.systemUTC());

        assertThat(series.next()).isEqualTo(new NextCheckpoint.Evaluate(1));
        assertThat(series.of(1).model()).isEqualTo(run.resolve("checkpoints/step-00000001"));
        series.done(1);
        assertThat(series.next()).isEqualTo(new NextCheckpoint.Wait());

        TinyModel.writeCheckpoints(run, 2, 3);
        assertThat(series.next()).isEqualTo(new NextCheckpoint.Evaluate(2));
        assertThat(series.skipReason(2))
                .as("the checkpoint exists and is intact")
                .isEmpty();
        new DirectoryStore(run.resolve("checkpoints")).delete("step-00000002");
        assertThat(series.skipReason(2).orElseThrow()).contains("step 2").contains("checkpoint.keep");
        series.done(2);

        assertThat(series.next()).isEqualTo(new NextCheckpoint.Evaluate(3));
        // another evaluation scored it in the meantime
        ScoresFile.add(
                run,
                List.of(new Score(3, 1, "cmmlu", "acc", 0.5, 2, EvalRequest.of(spec, EvalTask.CMMLU), Instant.now())));
        Files.writeString(run.resolve("events.jsonl"), "{\"type\":\"ended\",\"reason\":\"stopped as requested\"}\n");
        assertThat(series.next()).isEqualTo(new NextCheckpoint.End("stopped as requested"));
        assertThat(CheckpointSeries.of(spec.withLimit(1), Clock.systemUTC()).next())
                .as("different settings require a new evaluation")
                .isEqualTo(new NextCheckpoint.Evaluate(1));
    }

    @Test
    void rejectsAFolderThatIsNotARun() {
        assertThatThrownBy(() ->
                        CheckpointSeries.of(EvalSpec.of(run, List.of(EvalTask.CMMLU), run, run), Clock.systemUTC()))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining(run.toString())
                .hasMessageContaining("--dir of a training run");
    }
}

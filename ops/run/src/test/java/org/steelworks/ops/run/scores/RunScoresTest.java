package org.steelworks.ops.run.scores;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Clock;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.eval.score.TaskScore;
import org.steelworks.eval.task.EvalTask;
import org.steelworks.ops.testkit.TinyModel;

/** Tests the chapters of scores when a run rolls back during an evaluation. */
class RunScoresTest {
    @TempDir
    private Path run;

    private EvalSpec spec;

    @BeforeEach
    void writeRun() throws IOException {
        TinyModel.writeRun(run, 1, 2);
        Files.writeString(run.resolve("recipe.resolved.yaml"), "kind: pretrain\n");
        recordStep(1);
        recordStep(2);
        spec = EvalSpec.of(run, List.of(EvalTask.PIQA), run, run);
    }

    private void record(String line) throws IOException {
        Files.writeString(
                run.resolve("ledger.jsonl"),
                line.replace('\'', '"') + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
    }

    private void recordStep(int step) throws IOException {
        record("{'step':%d,'outcome':'applied','gradient':'%032d','weights':null,'samples':[%d,%d]}"
                .formatted(step, 0, step - 1, step));
    }

    private Path checkpoint() {
        return run.resolve("checkpoints/step-00000002");
    }

    /** Returns to step 1, and saves step 2 again. */
    private void rollBack(int chapter) throws IOException {
        CheckpointLocation.catalog(run).quarantineAfter(1);
        record("{'chapter':" + chapter + ",'after_step':1,'supersedes':{'from':2,'to':2},'fingerprint':null}");
        recordStep(2);
        TinyModel.writeCheckpoints(run, 2);
    }

    private ScoreReport report(Path model) {
        TaskScore.Group piqa = new TaskScore.Group("piqa", "piqa", Map.of("acc", 0.5), List.of(), "1", "");
        return new ScoreReport(model.toString(), List.of(), List.of(piqa), run, List.of(), 0, List.of(), 1);
    }

    private void score(Path model, ScoredChapters chapters) {
        assertThat(RunScores.add(spec, report(model), chapters, Clock.systemUTC()))
                .isEmpty();
    }

    @Test
    void aScoreKeepsTheChapterOfItsWeightsAndTheNewCheckpointIsScoredToo() throws IOException {
        CheckpointSeries series = CheckpointSeries.of(spec, Clock.systemUTC());
        series.next();
        series.done(1);
        assertThat(series.next()).isEqualTo(new NextCheckpoint.Evaluate(2));
        ScoredChapters before = ScoredChapters.read(checkpoint());

        rollBack(2);
        score(checkpoint(), before);
        series.done(2);

        assertThat(ScoresFile.read(run)).extracting(Score::chapter).containsExactly(1L);
        assertThat(ScoresFile.inForce(run)).isEmpty();
        assertThat(series.next()).isEqualTo(new NextCheckpoint.Evaluate(2));
        score(checkpoint(), ScoredChapters.read(checkpoint()));
        assertThat(ScoresFile.inForce(run)).extracting(Score::chapter).containsExactly(2L);
    }

    @Test
    void aCopyKeepsItsChapterAfterItsCheckpointIsGone() throws IOException {
        rollBack(2);
        Path copy = Files.createDirectories(run.resolve("scoring-eval-1/step-00000002"));
        ScoredChapters.noteForCopy(checkpoint(), copy);
        rollBack(3);

        score(copy, ScoredChapters.read(copy));

        assertThat(ScoresFile.read(run)).extracting(Score::chapter).containsExactly(2L);
    }

    @Test
    void aDamagedLedgerFailsNeitherAnEvaluationNorTheListOfScores() throws IOException {
        score(checkpoint(), ScoredChapters.read(checkpoint()));
        record("{'chapter':7,'after_step':9,'supersedes':null,'fingerprint':null}");

        assertThat(RunScores.add(spec, report(checkpoint()), ScoredChapters.read(checkpoint()), Clock.systemUTC())
                        .orElseThrow())
                .contains("ledger.jsonl");
        assertThat(ScoresFile.inForce(run)).hasSize(1);
    }
}

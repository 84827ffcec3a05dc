package org.steelworks.ops.run.scores;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.catalog.CheckpointLocation.Whole;
import org.steelworks.checkpoint.format.CheckpointFacts;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.ops.run.files.RunEnd;
import org.steelworks.ops.run.files.RunFolder;

/**
 * The checkpoints of a run that are to be scored, as they appear. What was scored is in the run's {@code scores.jsonl}, so
 * that whoever begins anew goes on. Blocks on the disk; one thread.
 */
public final class CheckpointSeries {
    private final Path run;
    private final EvalSpec spec;
    private final Clock clock;
    private final Set<Whole> done = new HashSet<>();

    private CheckpointSeries(Path run, EvalSpec spec, Clock clock) {
        this.run = run;
        this.spec = spec;
        this.clock = clock;
    }

    /**
     * The checkpoints of the run that an evaluation names.
     *
     * @throws NoSuchFileException where it names none
     */
    public static CheckpointSeries of(EvalSpec spec, Clock clock) throws NoSuchFileException {
        Path run = spec.model().toAbsolutePath().normalize();
        if (!Files.isRegularFile(run.resolve(RunFolder.RECIPE))
                || !Files.isDirectory(run.resolve(CheckpointLocation.FOLDER))) {
            throw new NoSuchFileException(
                    run + ": is not a run folder, so it has no series of checkpoints to score: it has no "
                            + RunFolder.RECIPE + ", or no folder " + CheckpointLocation.FOLDER
                            + "; name the --dir of a training run");
        }
        return new CheckpointSeries(run, spec, clock);
    }

    /** What to do now. */
    public NextCheckpoint next() throws IOException {
        Optional<String> end = RunEnd.why(run, clock.instant());
        List<Whole> whole = CheckpointLocation.whole(run);
        if (!done.containsAll(whole)) {
            List<Score> scores = ScoreCurve.valid(ScoresFile.read(run));
            whole.stream().filter(one -> isScored(one, scores)).forEach(done::add);
        }
        return NextCheckpointRule.decide(
                whole.stream().map(Whole::step).toList(),
                done.stream().filter(whole::contains).map(Whole::step).collect(Collectors.toSet()),
                end);
    }

    private boolean isScored(Whole checkpoint, List<Score> scores) {
        return spec.tasks().stream().allMatch(task -> scores.stream()
                .anyMatch(score -> score.step() == checkpoint.step()
                        && score.chapter() == checkpoint.chapter()
                        && score.asked().equals(EvalRequest.of(spec, task))));
    }

    /** The evaluation of one checkpoint. */
    public EvalSpec of(long step) {
        return spec.withModel(run.resolve(CheckpointLocation.FOLDER).resolve(CheckpointFacts.folder(step)));
    }

    /** It was scored, or cannot be: it does not come again, though its score may be in no file. */
    public void done(long step) throws IOException {
        CheckpointLocation.whole(run).stream().filter(one -> one.step() == step).forEach(done::add);
    }

    /** Why a checkpoint that could not be scored is passed over, a sentence; empty where it is there and whole. */
    public Optional<String> passedOver(long step) throws IOException {
        if (CheckpointLocation.whole(run).stream().noneMatch(one -> one.step() == step)) {
            return Optional.of("the run deleted its checkpoint of step " + step
                    + " before it was scored; checkpoint.keep in its recipe says how many it keeps");
        }
        String fault = CheckpointCatalog.fault(CheckpointLocation.catalog(run).open(step));
        return Optional.ofNullable(fault).map(why -> "the checkpoint of step " + step + " was skipped: " + why);
    }
}

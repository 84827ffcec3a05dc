package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.replay.RecordedRun;

/** A query about a recorded run, which a control node executes in a child process. */
public interface RunQuery<R> extends ChildTask<R> {
    /** The run's folder. */
    Path dir();

    R answer(RecordedRun run) throws IOException;

    @Override
    default ChildTask.Kind kind() {
        return ChildTask.Kind.REQUEST;
    }

    @Override
    default String activity() {
        return "reading the run in " + dir();
    }

    @Override
    default R run(TaskProgress progress) throws IOException {
        try (RecordedRun run = RecordedRun.open(dir())) {
            return answer(run);
        }
    }

    /** The resolved recipe of a fork. */
    record ForkRecipe(Path dir, ForkRequest fork) implements RunQuery<String> {
        @Override
        public String answer(RecordedRun run) throws IOException {
            return fork.recipe(run).resolvedYaml();
        }
    }

    /** The files and folders that hold the run's samples. */
    record DataPaths(Path dir) implements RunQuery<List<Path>> {
        @Override
        public List<Path> answer(RecordedRun run) throws IOException {
            return StepSamples.paths(run);
        }
    }

    /**
     * One page of a step's samples.
     *
     * @param total the number of samples in the step
     * @param lastStep the last step in the run's ledger
     */
    record Page(List<Sample> samples, int total, long lastStep) {}

    /** At most {@code limit} samples of a step, from {@code offset} on. */
    record SamplePage(Path dir, long step, int offset, int limit) implements RunQuery<Page> {
        @Override
        public Page answer(RecordedRun run) throws IOException {
            try (StepSamples stepSamples = new StepSamples(run)) {
                List<Long> numbers = stepSamples.sampleIndices(step);
                List<Sample> samples = new ArrayList<>();
                for (long number : numbers.stream().skip(offset).limit(limit).toList()) {
                    samples.add(stepSamples.sample(number));
                }
                return new Page(samples, numbers.size(), run.ledger().lastStep());
            }
        }
    }
}

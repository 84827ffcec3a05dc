package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.steelworks.data.clean.actor.PrepareSteps;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.flow.ReportFile;
import org.steelworks.data.clean.flow.ResultPublisher;
import org.steelworks.data.clean.flow.SearchGroup;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.unit.DurableStore;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.JobTasks;
import org.steelworks.ops.platform.child.TaskAborted;
import org.steelworks.ops.platform.child.TaskProgress;

/**
 * Runs the phases of a {@code prepare} job in child processes. The returned reports contain only totals.
 *
 * @param planned the plan with its operators removed, so that the node's process does not load their models
 */
record ChildSteps(JobTasks tasks, PreparePlan planned, RecipeText recipe) implements PrepareSteps {
    /**
     * The heap budget per work unit: about twice the size of its paths and counts, including the copy sent to a child
     * process.
     */
    private static final int HEAP_BYTES_PER_UNIT = 1792;

    /** Blocks until the job is planned. */
    static ChildSteps of(JobTasks tasks, org.steelworks.core.spec.PrepareSpec spec, Path dir, boolean confined)
            throws IOException {
        List<Unit> units = new ArrayList<>();
        long maxUnits = Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_UNIT;
        PlanTask.Result result = tasks.run(new PlanTask(spec, dir, maxUnits, confined), unit -> units.add((Unit) unit));
        return new ChildSteps(tasks, result.plan().withUnits(units), result.recipe());
    }

    @Override
    public PreparePlan plan(PrepareSpec spec) {
        return planned;
    }

    @Override
    public Optional<PrepareReport> readCompletedReport(Path out, String planDigest) throws IOException {
        return Files.exists(ReportFile.pathIn(out))
                ? Optional.ofNullable(run(new ReadReport(out, planDigest), part -> {}))
                : Optional.empty();
    }

    @Override
    public List<SearchStage> planSearch(PreparePlan plan, UnitFolder folder, UnitStore store) throws IOException {
        return run(new PlanSearch(plan, recipe, folder), part -> {});
    }

    @Override
    public PrepareReport publish(PreparePlan plan, UnitFolder folder, UnitStore store, IntConsumer progress)
            throws IOException {
        return run(new Publish(plan, recipe, folder), units -> progress.accept((Integer) units));
    }

    private <R> R run(ChildTask<R> task, Consumer<Object> parts) throws IOException {
        try {
            return tasks.run(task, parts);
        } catch (TaskAborted e) {
            // callers report any other IOException as a fault of the disk
            throw new PrepareFailure(e.getMessage(), e);
        }
    }

    private static PrepareReport totals(PrepareReport report) {
        return new PrepareReport(
                report.plan(), List.of(), report.total(), List.of(), List.of(), List.of(), report.text(), List.of());
    }

    private static PreparePlan withOperators(PreparePlan plan, RecipeText recipe) {
        plan.spec().sets().get(0).recipe().changedModel().ifPresent(change -> {
            throw new PrepareFailure(change);
        });
        return plan.withOperators(recipe.read().recipe().operators());
    }

    private record PlanSearch(PreparePlan plan, RecipeText recipe, UnitFolder folder)
            implements ChildTask<List<SearchStage>> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "planning the duplicate search in " + plan.spec().out();
        }

        @Override
        public List<SearchStage> run(TaskProgress progress) throws IOException {
            return SearchGroup.plan(withOperators(plan, recipe), folder, new DurableStore());
        }
    }

    private record ReadReport(Path out, String planDigest) implements ChildTask<PrepareReport> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "reading " + ReportFile.pathIn(out);
        }

        @Override
        public PrepareReport run(TaskProgress progress) throws IOException {
            return ReportFile.readIfComplete(out, planDigest)
                    .map(ChildSteps::totals)
                    .orElse(null);
        }
    }

    private record Publish(PreparePlan plan, RecipeText recipe, UnitFolder folder) implements ChildTask<PrepareReport> {
        @Override
        public Kind kind() {
            return Kind.JOB;
        }

        @Override
        public String activity() {
            return "writing the result in " + plan.spec().out();
        }

        @Override
        public PrepareReport run(TaskProgress progress) throws IOException {
            ResultPublisher publication = new ResultPublisher(withOperators(plan, recipe), folder, new DurableStore());
            return totals(publication.publish(Runtime.getRuntime().availableProcessors(), progress::sendPartialResult));
        }
    }
}

package org.steelworks.ops.jobs.prepare;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.remote.s3.S3Input;

/**
 * Reads the operator recipe of a {@code prepare} job and plans its work units. The units are streamed as partial
 * results, because the full list may exceed the result size limit.
 *
 * @param dir the job's folder
 * @param maxUnits the maximum number of units that fit in the node's heap
 * @param confined whether the job's programs run without the node's credentials
 */
record PlanTask(org.steelworks.core.spec.PrepareSpec settings, Path dir, long maxUnits, boolean confined)
        implements ChildTask<PlanTask.Result> {
    /** The default is one document per paragraph, because queued and partly finished jobs rely on it. */
    private static final TextFileOptions PARAGRAPHS = new TextFileOptions(TextFileOptions.Document.PARAGRAPH, null);

    private static final int REPORT_EVERY = 1000;

    /** @param plan without operators and units */
    record Result(PreparePlan plan, RecipeText recipe) {}

    @Override
    public Kind kind() {
        return Kind.JOB;
    }

    @Override
    public String activity() {
        return "reading the recipe " + settings.operators() + " and its model files";
    }

    @Override
    public Result run(TaskProgress progress) throws IOException {
        new FetchInputs(S3Input.fromPaths(settings.benchmarks().stream(), S3Input.Part.ALL)).run(progress);
        CleaningRecipe recipe = CleaningRecipe.of(
                settings.operators(),
                settings.skippedOperators(),
                settings.benchmarks().stream().map(Path::of).toList(),
                confined);
        if (recipe.text().yaml().length() > RecipeReader.MAX_BYTES) {
            throw new IOException("recipe " + settings.operators() + " is longer than " + RecipeReader.MAX_BYTES
                    + " characters, too long for a message between nodes: put long lists into files of their own");
        }
        new FetchInputs(S3Input.fromPaths(settings.inputs().stream(), S3Input.Part.ALL)).run(progress);
        AtomicLong scannedPaths = new AtomicLong();
        PreparePlan plan = PreparePlan.of(spec(recipe), path -> {
            progress.activity("reading " + path);
            if (scannedPaths.incrementAndGet() % REPORT_EVERY == 0) {
                progress.report(ReasonCode.PREPARE_SCANNING.of(scannedPaths.get()));
            }
        });
        if (plan.units().size() > maxUnits) {
            throw new PrepareFailure(
                    "the inputs make " + plan.units().size() + " units, above the limit of " + maxUnits
                            + " for the control node's heap: combine small files, split the job, or raise -Xmx in STEEL_JVM_FLAGS");
        }
        plan.units().forEach(progress::sendPartialResult);
        return new Result(
                plan.withOperators(List.of()).withUnits(List.of()),
                recipe.text().asPlanned(plan.spec().sets().get(0).recipe()));
    }

    private PrepareSpec spec(CleaningRecipe recipe) {
        List<Path> inputs = settings.inputs().stream().map(Path::of).toList();
        TextFileOptions textFiles = PARAGRAPHS.withOverrides(settings.document(), settings.encoding());
        Path out = settings.out() == null ? dir : Path.of(settings.out());
        return PrepareSpec.of(
                        InputNames.sets(inputs, RawFormat.AUTO, TextField.TEXT, textFiles, recipe),
                        out.toAbsolutePath().normalize(),
                        1)
                .withTraceSample(PrepareSpec.documents(settings.trace(), settings.traceSample()));
    }
}

package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.eval.run.EvalSpec;
import org.steelworks.eval.score.ScoreReport;
import org.steelworks.ops.cli.console.ScoreText;
import org.steelworks.ops.cli.console.StepArguments;
import org.steelworks.ops.cli.model.EvalCommand;
import org.steelworks.ops.jobs.eval.EvalMain;
import org.steelworks.ops.jobs.pipeline.PipelineStages;
import picocli.CommandLine.Model.CommandSpec;

/** Runs the stages of a pipeline in order on this machine. Completed stages return quickly. */
record LocalPipeline(CommandSpec command, LocalTraining training, PipelineStages stages) {

    /**
     * Runs all stages, or until one is stopped.
     *
     * @param name the name of the pipeline's recipe
     * @return the exit code
     */
    int run(String name) throws Exception {
        for (int stage = 0; stage < stages.count(); stage++) {
            Path folder = stages.folder(stage);
            command.commandLine()
                    .getErr()
                    .println("Stage " + (stage + 1) + " of " + stages.count() + ": "
                            + stages.kind(stage).key() + ", files in " + folder);
            if (stages.kind(stage).trains()) {
                stages.requireCurrentStart(stage);
                Recipe recipe = stages.recipe(stage, training.overrides());
                int code = training.run(command, recipe, name + " " + stages.name(stage), folder);
                if (code != 0 || !training.succeeded()) {
                    return code;
                }
            } else {
                evaluate(stages.recipe(stage, List.of()), folder);
            }
        }
        return 0;
    }

    private void evaluate(Recipe recipe, Path folder) throws IOException {
        EvalSpec evalSpec = EvalMain.spec(recipe, folder);
        ScoreReport report =
                EvalCommand.score(command, evalSpec.withModel(StepArguments.resolveToLocal(command, evalSpec.model())));
        PrintWriter out = command.commandLine().getOut();
        ScoreText.print(out, report, false);
        out.flush();
    }
}

package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.curves.MetricsHistory;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RecipeColumns;
import org.steelworks.ops.run.history.RunComparison;

/** The runs of {@code steel compare}. Jobs of a cluster come without their ledgers. */
record ComparedRuns(List<String> names, List<List<StepMetrics>> steps, RunComparison comparison) {
    static ComparedRuns ofFolders(List<Path> runs) throws IOException {
        RunComparison comparison = RunComparison.of(
                runs.stream().map(run -> run.toAbsolutePath().normalize()).toList());
        List<List<StepMetrics>> steps = new ArrayList<>();
        for (Path run : runs) {
            MetricsHistory history = new MetricsHistory(run.resolve("metrics.jsonl"));
            history.refresh();
            steps.add(history.points());
        }
        return new ComparedRuns(runs.stream().map(Path::toString).toList(), steps, comparison);
    }

    static ComparedRuns ofJobs(ApiClient client, List<JsonNode> jobs) throws IOException {
        List<String> ids = jobs.stream().map(job -> job.path("id").asText()).toList();
        List<List<StepMetrics>> steps = new ArrayList<>();
        for (JsonNode job : jobs) {
            String id = job.path("id").asText();
            if (!RunKind.ofJob(job.path("kind").asText()).trains()) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "job " + id + " has no training steps: name jobs that train, such as a pipeline's stages");
            }
            steps.add(client.metrics(id));
        }
        return new ComparedRuns(
                ids,
                steps,
                new RunComparison(
                        RecipeColumns.differing(
                                ids.stream().map(client::recipeValues).toList()),
                        List.of()));
    }

    Ranking rankBy(String metric) {
        return new Ranking(
                metric,
                steps.stream()
                        .map(run -> StepMetrics.last(run, metric).orElse(null))
                        .toList(),
                comparison.keys());
    }
}

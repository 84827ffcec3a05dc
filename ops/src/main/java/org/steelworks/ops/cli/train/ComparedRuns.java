package org.steelworks.ops.cli.train;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.core.device.Trust;
import org.steelworks.core.halving.HalvingRule;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.client.ApiClient;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.curves.StepMetrics;
import org.steelworks.ops.run.files.ReasonJson;
import org.steelworks.ops.run.files.RunEnd;
import org.steelworks.ops.run.history.Ranking;
import org.steelworks.ops.run.history.RecipeColumns;
import org.steelworks.ops.run.history.RunComparison;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustJson;
import org.steelworks.ops.run.trust.TrustText;

/** The runs of {@code steel compare}. Jobs of a cluster come without their ledgers. */
record ComparedRuns(
        List<String> names, List<List<StepMetrics>> steps, RunComparison comparison, List<Standing> standings) {
    /**
     * @param warning about a doubtful run, otherwise empty
     * @param droppedIn the round in which halving stopped the run, or null
     */
    record Standing(boolean failed, Trust trust, Optional<String> warning, Integer droppedIn) {
        /** Says in one word why the run has no rank, or returns null if it has one. */
        String flaw() {
            return failed ? "failed" : trust.isDoubtful() ? trust.state().key() : null;
        }
    }

    static ComparedRuns ofFolders(List<Path> runs) throws IOException {
        RunComparison comparison = RunComparison.of(
                runs.stream().map(run -> run.toAbsolutePath().normalize()).toList());
        List<List<StepMetrics>> steps = new ArrayList<>();
        List<Standing> standings = new ArrayList<>();
        for (Path run : runs) {
            Trust trust = ModelTrust.at(run, Long.MAX_VALUE);
            JsonNode lastEvent = RunEnd.lastEvent(run);
            standings.add(new Standing(
                    lastEvent.path("type").asText().equals("failed"),
                    trust,
                    TrustText.warning(run, trust),
                    HalvingRule.droppedIn(ReasonJson.read(lastEvent))));
            MetricsIndex index = new MetricsIndex(run.resolve("metrics.jsonl"));
            index.refresh();
            steps.add(index.steps(0));
        }
        return new ComparedRuns(runs.stream().map(Path::toString).toList(), steps, comparison, standings);
    }

    static ComparedRuns ofJobs(ApiClient client, List<JsonNode> jobs) throws IOException {
        List<String> ids = jobs.stream().map(job -> job.path("id").asText()).toList();
        List<List<StepMetrics>> steps = new ArrayList<>();
        List<Standing> standings = new ArrayList<>();
        for (JsonNode job : jobs) {
            String id = job.path("id").asText();
            if (!RunKind.ofJob(job.path("kind").asText()).trains()) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "job " + id + " has no training steps: name jobs that train, such as a pipeline's stages");
            }
            steps.add(client.metrics(id));
            Trust trust = TrustJson.read(job);
            standings.add(new Standing(
                    job.path("state").asText().equals("failed"),
                    trust,
                    TrustText.jobWarning(id, trust),
                    HalvingRule.droppedIn(ReasonJson.read(job))));
        }
        return new ComparedRuns(
                ids,
                steps,
                new RunComparison(
                        RecipeColumns.differing(
                                ids.stream().map(client::recipeValues).toList()),
                        List.of()),
                standings);
    }

    Ranking rankBy(String metric) {
        return new Ranking(
                metric,
                steps.stream()
                        .map(run -> StepMetrics.last(run, metric).orElse(null))
                        .toList(),
                comparison.keys(),
                IntStream.range(0, names.size())
                        .filter(run -> standings.get(run).flaw() != null)
                        .boxed()
                        .collect(Collectors.toSet()),
                standings.stream().map(Standing::droppedIn).toList());
    }
}

package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.List;
import org.steelworks.core.device.Trust;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.files.TrustJson;
import org.steelworks.ops.run.trust.TrustText;

/** Warns about the doubtful ones among the API's jobs. */
final class JobWarnings {
    private static final int MAX_IN_LIST = 5;

    private JobWarnings() {}

    /** Warns about one job, or about the stages of a pipeline. */
    static void print(ApiClient client, JsonNode job, PrintWriter err) {
        if (!job.path("kind").asText().equals(RunKind.PIPELINE.key())) {
            print(List.of(job), err);
            return;
        }
        String stages = job.path("dir").asText() + "/";
        try {
            print(
                    client.jobs().stream()
                            .filter(other -> other.path("dir").asText().startsWith(stages))
                            .toList(),
                    err);
        } catch (CommandFailure e) {
            err.println("warning: it is unknown whether a stage is doubtful: " + e.getMessage());
        }
    }

    static void print(List<JsonNode> jobs, PrintWriter err) {
        List<String> warnings = jobs.stream()
                .flatMap(job -> TrustText.jobWarning(job.path("id").asText(), TrustJson.read(job)).stream())
                .toList();
        warnings.stream().limit(MAX_IN_LIST).forEach(err::println);
        if (warnings.size() > MAX_IN_LIST) {
            err.println("warning: " + warnings.size() + " of these jobs are doubtful; steel job ID explains each");
        }
    }

    /** Returns a job's reason for a table, which says first if the job is doubtful. Null if there is none. */
    static String reason(JsonNode job) {
        String reason = job.path("reason").asText();
        if (TrustJson.read(job).isDoubtful()) {
            return Trust.State.DOUBTFUL.key() + (reason.isEmpty() ? "" : ": " + reason);
        }
        return reason.isEmpty() ? null : reason;
    }
}

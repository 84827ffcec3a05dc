package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.core.device.Trust;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.run.trust.RevocationAdvice;
import org.steelworks.ops.run.trust.TrustJson;
import org.steelworks.ops.run.trust.TrustText;

/** Warns about the doubtful and revoked ones among the API's jobs, and repeats the warnings of their runs. */
final class JobWarnings {
    private static final int MAX_IN_LIST = 5;
    private static final int MAX_EVENTS = 10;
    private static final Set<String> WARNING_TYPES =
            Set.of("warning", "input_changed", "text_dropped", "kernels", "report_moved");

    private JobWarnings() {}

    /** Warns about one job, or about the stages of a pipeline. */
    static void print(ApiClient client, JsonNode job, PrintWriter err) {
        try {
            List<JsonNode> jobs = jobOrStages(client, job);
            print(jobs, err);
            jobs.forEach(each -> printRevocation(each, err));
        } catch (CommandFailure e) {
            err.println("warning: it is unknown whether a stage is doubtful: " + e.getMessage());
        }
    }

    private static void printRevocation(JsonNode job, PrintWriter err) {
        Trust trust = TrustJson.read(job);
        if (trust.isRevoked()) {
            String id = job.path("id").asText();
            boolean succeeded = job.path("state").asText().equals("succeeded");
            err.println(TrustText.jobWarning(
                    id,
                    trust,
                    RevocationAdvice.of(id, trust, succeeded, job.path("step").asLong())));
        }
    }

    /** Prints the latest warning event of each kind, for one job or for the stages of a pipeline. */
    static void printEvents(ApiClient client, JsonNode job, PrintWriter err) {
        try {
            for (JsonNode run : jobOrStages(client, job)) {
                String id = run.path("id").asText();
                warningEvents(client, id).forEach(text -> err.println("warning: job " + id + ": " + text));
            }
        } catch (CommandFailure e) {
            err.println("warning: the job's warnings cannot be read: " + e.getMessage());
        }
    }

    private static List<JsonNode> jobOrStages(ApiClient client, JsonNode job) {
        if (!job.path("kind").asText().equals(RunKind.PIPELINE.key())) {
            return List.of(job);
        }
        String stages = job.path("dir").asText() + "/";
        return client.jobs().stream()
                .filter(other -> other.path("dir").asText().startsWith(stages))
                .toList();
    }

    private static Collection<String> warningEvents(ApiClient client, String id) {
        Map<String, String> textByKind = new LinkedHashMap<>();
        JsonNode page = client.events(id, 0);
        while (!page.path("events").isEmpty()) {
            for (JsonNode event : page.path("events")) {
                if (WARNING_TYPES.contains(event.path("type").asText())) {
                    // The reason of the event "kernels" has this prefix itself.
                    String text = ClusterTable.text(event, "reason").replaceFirst("^warning: ", "");
                    String kind = event.path("reason_code").asText(text);
                    if (textByKind.size() < MAX_EVENTS || textByKind.containsKey(kind)) {
                        textByKind.put(kind, text);
                    } else {
                        textByKind.put("", "its page and its events.jsonl have more warnings");
                    }
                }
            }
            page = client.events(id, page.path("next_offset").asLong());
        }
        return textByKind.values();
    }

    /** Warns only about doubtful jobs, because one finding may revoke the audits of every earlier job. */
    static void print(List<JsonNode> jobs, PrintWriter err) {
        List<String> warnings = jobs.stream()
                .filter(job -> TrustJson.read(job).isDoubtful())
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

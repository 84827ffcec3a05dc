package org.steelworks.ops.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterTableTest {
    private final ObjectNode status = JsonNodeFactory.instance.objectNode();

    private ObjectNode add(String id, String state) {
        return status.withArray("jobs").addObject().put("id", id).put("state", state);
    }

    /** The lines below the header of the table of jobs. */
    private List<String> jobLines() {
        StringWriter out = new StringWriter();
        ClusterTable.status(status, new PrintWriter(out));
        return out.toString()
                .lines()
                .dropWhile(line -> !line.startsWith("JOB "))
                .skip(1)
                .toList();
    }

    @Test
    void shouldShowUnfinishedJobsAndThoseThatEndedLast() {
        add("running", "running").put("changed", "2026-01-01T00:00:00Z");
        add("long", "failed").put("changed", "2026-01-02T00:00:00.001Z");
        for (int i = 1; i < 2000; i++) {
            add("short-" + i, i % 2 == 0 ? "stopped" : "succeeded").put("changed", "2026-01-02T00:00:00Z");
        }
        add("queued", "queued").put("changed", "2026-01-01T00:00:00Z");
        JsonNode whole = status.deepCopy();

        List<String> lines = jobLines();

        assertThat(lines).hasSize(13).endsWith("Not shown: 1990 that ended earlier. To list all jobs, run steel jobs");
        assertThat(lines)
                .map(line -> line.split(" ")[0])
                .startsWith("running", "long", "short-1991")
                .containsSequence("short-1999", "queued");
        assertThat(status).isEqualTo(whole);
    }

    @Test
    void shouldUseTheOrderOfSubmissionIfTheNodeReportsNoTimes() {
        for (int i = 1; i <= 10; i++) {
            add("job-" + i, "succeeded");
        }
        assertThat(jobLines()).hasSize(10).allMatch(line -> line.startsWith("job-"));

        add("job-11", "succeeded");
        assertThat(jobLines().get(0)).startsWith("job-2 ");
        assertThat(jobLines().get(10)).startsWith("Not shown: 1 ");
    }
}

package org.steelworks.ops.cli.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeConsoleTest {
    private static final String LINE = "12:00:00.000 ERROR Worker - a \"quoted\" {} \\ \t钢";

    private final StringWriter err = new StringWriter();

    @Test
    void shouldNameTheWorkerInText() {
        new NodeConsole(new PrintWriter(err), true, false).workerLine("pod/w0", LINE);
        assertThat(err).hasToString("[pod/w0] " + LINE + "\n");
    }

    @Test
    void shouldPrintAWorkersLineAsJsonWithItsLevel() throws IOException {
        new NodeConsole(new PrintWriter(err), true, true).workerLine("pod/w0", LINE);

        assertThat(err.toString()).hasLineCount(1).endsWith("\n");
        JsonNode line = new ObjectMapper().readTree(err.toString());
        assertThat(List.of("worker", "level", "message"))
                .map(field -> line.path(field).asText())
                .containsExactly("pod/w0", "ERROR", LINE);
    }
}

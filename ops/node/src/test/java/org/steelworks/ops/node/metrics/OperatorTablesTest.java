package org.steelworks.ops.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;

class OperatorTablesTest {
    @Test
    void shouldKeepTheLastCountsAndLogAFailureOnce(@TempDir Path dir) throws IOException {
        JobId job = new JobId("prepare-0001");
        OperatorTables tables = new OperatorTables();
        Files.writeString(dir.resolve("recipe.resolved.yaml"), "kind: prepare\n");
        Path units =
                Files.createDirectory(dir.resolve(".prepare-" + "0".repeat(32))).resolve("units.jsonl");
        Files.writeString(units, "{\"tally\": {\"documents\": 3}}\n");
        tables.of(job, dir);
        Files.delete(units);
        Files.writeString(dir.resolve("report.json"), "{\"documents_in\"");
        Logger logger = (Logger) LoggerFactory.getLogger(OperatorTables.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            tables.of(job, dir);
            assertThat(tables.of(job, dir)).extracting(OperatorCounts.Count::in).containsExactly(3L);
        } finally {
            logger.detachAppender(log);
        }
        assertThat(log.list).singleElement().asString().contains("WARN", "prepare-0001", "end-of-input");

        Files.writeString(dir.resolve("report.json"), "{\"documents_in\": 5}");
        assertThat(tables.of(job, dir)).extracting(OperatorCounts.Count::in).containsExactly(5L);
    }
}

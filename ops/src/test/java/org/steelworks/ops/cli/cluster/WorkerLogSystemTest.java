package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.NodeProcesses;

/** Reads a worker's log through another node. The short forms are {@code LogTailTest} and {@code RoleTableTest}. */
@Tag("long")
class WorkerLogSystemTest {
    private static final String PAGE = "/ui/workers/far/w0/logs";

    @Test
    void shouldServeTheEndOfAHugeLogAsText(@TempDir Path folder) throws Exception {
        try (NodeProcesses nodes = new NodeProcesses(folder)) {
            nodes.start(NodeProcesses.CONTROL);
            nodes.start("far", "gpu", "worker.slots = 1");
            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> {
                        nodes.requireAlive();
                        return nodes.json("status", "--json")
                                                .at("/workers/0/pid")
                                                .asLong()
                                        > 0
                                && nodes.get(PAGE).statusCode() == 200;
                    });
            Path log = folder.resolve("far/logs/worker-0.log");
            // More than an Artery frame, and not UTF-8.
            byte[] garbage = new byte[20 << 20];
            Arrays.fill(garbage, (byte) 0x80);
            Files.write(log, garbage, StandardOpenOption.APPEND);
            Files.writeString(log, "\n<b>钢</b>\n", StandardOpenOption.APPEND);

            HttpResponse<String> page = nodes.get(PAGE);

            assertThat(page.body())
                    .startsWith("[For earlier lines")
                    .contains("\n<b>钢</b>\n")
                    .hasSizeLessThan(66_000);
            assertThat(page.headers().firstValue("Content-Type")).contains("text/plain; charset=UTF-8");
            assertThat(page.headers().firstValue("X-Content-Type-Options")).contains("nosniff");
            assertThat(nodes.get("/ui/cluster").body()).contains("href=\"" + PAGE + "\"");
            assertThat(nodes.get("/api/v1/workers/far%2Fw0/logs?before=0").body())
                    .isEqualTo("[No lines]\n");
            assertThat(nodes.get(PAGE + "?before=-1").statusCode()).isEqualTo(400);
            assertThat(nodes.get("/api/v1/workers/far/w1/logs").statusCode()).isEqualTo(404);
            Files.delete(log);
            assertThat(nodes.get(PAGE).body()).contains("node far cannot read the log");
        }
    }
}

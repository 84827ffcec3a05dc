package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AuditLogTest {
    @TempDir
    private Path folder;

    private final Clock clock = Clock.fixed(Instant.parse("2026-01-02T03:04:05Z"), ZoneOffset.UTC);

    @Test
    void shouldRecordTheCallerAndRequest() throws IOException {
        try (AuditLog log = new AuditLog(folder, clock)) {
            log.add(
                    new Tokens.Principal("night \"shift\"", Role.OPERATOR, null),
                    "POST",
                    "/api/v1/jobs/a/stop",
                    202,
                    "r-1");
            log.add(null, "DELETE", "/api/v1/jobs/a", 401, "r-2");
        }

        List<String> lines = Files.readAllLines(folder.resolve("audit.jsonl"));
        assertThat(lines).hasSize(2);
        JsonNode first = new ObjectMapper().readTree(lines.get(0));
        assertThat(first.path("time").asText()).isEqualTo("2026-01-02T03:04:05Z");
        assertThat(first.path("token").asText()).isEqualTo("night \"shift\"");
        assertThat(first.path("role").asText()).isEqualTo("operator");
        assertThat(first.path("status").asInt()).isEqualTo(202);
        assertThat(new ObjectMapper().readTree(lines.get(1)).path("token").isNull())
                .isTrue();
    }

    @Test
    void shouldRotateLargeFiles() throws IOException {
        try (AuditLog log = new AuditLog(folder, clock, 1000)) {
            for (int i = 0; i < 200; i++) {
                log.add(null, "POST", "/api/v1/jobs", 202, "r-" + i);
            }
        }

        try (var files = Files.list(folder)) {
            assertThat(files.map(file -> file.getFileName().toString()))
                    .containsExactlyInAnyOrder(
                            "audit.jsonl", "audit.1.jsonl", "audit.2.jsonl", "audit.3.jsonl", "audit.4.jsonl");
        }
        assertThat(Files.readString(folder.resolve("audit.jsonl"))).contains("r-199");
        assertThat(Files.readString(folder.resolve("audit.1.jsonl"))).doesNotContain("r-199");
    }
}

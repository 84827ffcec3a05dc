package org.steelworks.checkpoint.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.steelworks.checkpoint.testkit.CrashingStore;

class JsonLinesFileTest {
    private final CrashingStore store = new CrashingStore(1);

    private static ObjectNode line(long step, String text) {
        return JsonNodeFactory.instance.objectNode().put("step", step).put("text", text);
    }

    @Test
    void shouldIgnoreADuplicateStep() throws IOException {
        try (JsonLinesFile metrics = JsonLinesFile.open(store, "run", "metrics.jsonl")) {
            assertThat(metrics.appendStep(line(1, "a"), 0)).isTrue();
            assertThat(metrics.appendStep(line(2, "é\n"), 0)).isTrue();
        }
        try (JsonLinesFile metrics = JsonLinesFile.open(store, "run", "metrics.jsonl")) {
            assertThat(metrics.lastStep()).isEqualTo(2);
            assertThat(metrics.appendStep(line(2, "again"), 0)).isFalse();
            assertThat(metrics.appendStep(line(3, "c"), 0)).isTrue();
            assertThat(metrics.lines()).isEqualTo(3);
        }

        assertThat(new String(store.bytes("run/metrics.jsonl"), StandardCharsets.UTF_8))
                .isEqualTo(
                        "{\"step\":1,\"text\":\"a\"}\n{\"step\":2,\"text\":\"é\\n\"}\n{\"step\":3,\"text\":\"c\"}\n");
    }

    @Test
    void shouldAcceptSeveralEventsPerStep() throws IOException {
        try (JsonLinesFile events = JsonLinesFile.open(store, "", "events.jsonl")) {
            events.append(line(5, "exit"));
            events.append(line(5, "join"));
            events.append(JsonNodeFactory.instance.objectNode().put("type", "start"));
            assertThat(events.lines()).isEqualTo(3);
            assertThat(events.durableLines()).isZero();
            events.sync();
            assertThat(events.durableLines()).isEqualTo(3);
        }
    }

    @Test
    void shouldRejectAMissingStepOrAnOversizedLine() throws IOException {
        try (JsonLinesFile metrics = JsonLinesFile.open(store, "", "metrics.jsonl")) {
            assertThatThrownBy(() -> metrics.appendStep(JsonNodeFactory.instance.objectNode(), 0))
                    .hasMessageContaining("key step");
            assertThatThrownBy(() -> metrics.append(line(1, "x".repeat(JsonLinesFile.MAX_LINE_BYTES))))
                    .hasMessageContaining("exceeds the limit");
        }
    }

    @Test
    void shouldReopenAfterTheLongestLineAndCutATornLineOfSeveralChunks() throws IOException {
        String longest = "x".repeat(JsonLinesFile.MAX_LINE_BYTES - (line(2, "") + "\n").length());
        try (JsonLinesFile metrics = JsonLinesFile.open(store, "", "metrics.jsonl")) {
            metrics.append(line(1, "a"));
            assertThatThrownBy(() -> metrics.append(line(2, longest + "x"))).hasMessageContaining("exceeds the limit");
            metrics.append(line(2, longest));
            metrics.append(line(3, "y".repeat(200_000)));
        }
        String kept = line(1, "a") + "\n" + line(2, longest) + "\n";
        store.truncate("metrics.jsonl", kept.length() + 199_000);

        try (JsonLinesFile metrics = JsonLinesFile.open(store, "", "metrics.jsonl")) {
            assertThat(metrics.lastStep()).isEqualTo(2);
            assertThat(metrics.truncationNote()).contains("199000 bytes after line 2");
        }
        assertThat(Arrays.mismatch(store.bytes("metrics.jsonl"), kept.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(-1);
    }
}

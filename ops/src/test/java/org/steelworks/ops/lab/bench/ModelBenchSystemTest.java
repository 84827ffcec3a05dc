package org.steelworks.ops.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;

/** Runs the evaluation and serving benchmarks on a tiny model. They have no short form. */
@Tag("long")
class ModelBenchSystemTest {
    private static final ModelSpec TINY =
            new BenchModel(16, 1, 2, 16, 1, 1, FeedForwardKind.RAW, MlpKind.RAW, 4096, 1024, 1, 1).spec();

    @TempDir
    private Path dir;

    private final List<String> progress = new ArrayList<>();

    @Test
    void shouldMeasureEvalTimePerQuestion() throws IOException {
        ObjectNode report = new EvalBench(TINY, 3, 1, null, 1, progress::add).run(dir);

        assertThat(report.at("/steel/ms_per_question").asDouble()).isPositive();
        assertThat(report.path("questions").asInt()).isEqualTo(3);
        assertThat(report.has("baselines")).isFalse();
        assertThat(progress).hasSize(1);
    }

    @Test
    void shouldServeOneAndEightClients() throws IOException {
        ObjectNode report = new ServeBench(TINY, 3, 1, null, 1, progress::add).run(dir);

        JsonNode steel = report.path("steel");
        assertThat(steel.path("first_token_ms").asDouble()).isPositive();
        assertThat(steel.at("/one_client/tokens_per_second").asDouble()).isPositive();
        assertThat(steel.at("/eight_clients/tokens_per_second").asDouble()).isPositive();
        assertThat(steel.path("later_letter_share").asDouble()).isBetween(0.0, 5.0);
    }

    @Test
    void shouldStopTheServerOnClose() throws IOException {
        Path model = RandomModelExport.write(TINY, dir);
        long pid;
        try (ServerProcess server = ServerProcess.start(model, 1, 1, dir)) {
            pid = server.pid();
            assertThat(server.url()).startsWith("http://127.0.0.1:");
            assertThat(ProcessHandle.of(pid)).isPresent();
        }
        assertThat(ProcessHandle.of(pid).filter(ProcessHandle::isAlive)).isEmpty();
    }

    @Test
    void shouldReportWhyAServerCannotStart() {
        assertThatThrownBy(() -> ServerProcess.start(dir.resolve("nothing"), 1, 1, dir))
                .isInstanceOf(BenchFailure.class)
                .hasMessageContaining("there is no such folder");
    }

    @Test
    void shouldRejectDifferingLogLikelihoods() {
        assertThat(EvalBench.difference(List.of(-1.0, -2.0), List.of(-1.00005, -2.0)))
                .isBetween(4.9e-5, 5.1e-5);
        assertThatThrownBy(() -> EvalBench.difference(
                        List.of(-1.0, -1.0, -1.0, -1.0, -2.0, -3.0), List.of(-1.0, -1.0, -1.0, -1.0, -2.0, -3.01)))
                .hasMessageContaining("letter 2 of question 2");
        assertThatThrownBy(() -> EvalBench.difference(List.of(-1.0), List.of(Double.NaN)))
                .isInstanceOf(BenchFailure.class);
        assertThatThrownBy(() -> EvalBench.difference(List.of(-1.0), List.of()))
                .hasMessageContaining("did not get the same questions");
    }
}

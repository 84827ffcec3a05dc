package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.io.ChildProcess;

class WorkerCommandTest {
    private static int oomScoreAdj(long pid) throws IOException {
        return Integer.parseInt(
                Files.readString(Path.of("/proc/" + pid + "/oom_score_adj")).strip());
    }

    @Test
    void shouldGiveTheWorkerAHigherOomScoreThanItsNode(@TempDir Path dir) throws IOException {
        int nodeScoreAdj = oomScoreAdj(ProcessHandle.current().pid());

        // A fake java executable that ignores its flags.
        Path program = Files.writeString(dir.resolve("java"), "#!/bin/sh\nexec cat\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();

        ChildProcess worker =
                new WorkerCommand(List.of(), List.of(program.toString()), Map.of(), dir.resolve("worker.log")).start();
        try {
            assertThat(oomScoreAdj(worker.pid())).isEqualTo(Math.min(1000, nodeScoreAdj + 500));
            assertThat(oomScoreAdj(ProcessHandle.current().pid())).isEqualTo(nodeScoreAdj);
        } finally {
            worker.kill();
        }
    }
}

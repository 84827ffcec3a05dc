package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.testkit.TinyModel;

/** Lets another program take and free the memory of a node's only GPU, which has 900 MiB. */
@Tag("cuda")
@Tag("stand-in")
class CudaBusySystemTest {
    private static final String WAITS =
            "the job waits for the GPU memory of 1 busy worker.*control/w0: other programs.*";

    @TempDir
    private Path folder;

    @Test
    void shouldLetJobsWaitWhileAnotherProgramHasTheMemory() throws Exception {
        write("used-0", "900");
        Map<String, String> gpu =
                Map.of("STAND_IN_FOLDER", folder.toString(), "STAND_IN_MIB", "900", "CUDA_VISIBLE_DEVICES", "0");
        try (NodeProcesses nodes = new NodeProcesses(folder, gpu)) {
            nodes.start(NodeProcesses.CONTROL, "control, gpu", "worker { slots = 1, threads = 1 }");
            nodes.awaitWorkers("idle");
            checkTraining(nodes);
            checkEvaluation(nodes);
        }
    }

    private void checkTraining(NodeProcesses nodes) throws Exception {
        String job = submit(nodes, TinyRun.write(folder, TinyRun.ENDLESS), "train.device=cuda");
        nodes.awaitJob(job, "queued", WAITS);
        nodes.awaitWorkers("busy");
        String why = "programs use 900.00 MiB of the GPU";
        assertThat(nodes.json("status", "--json").at("/workers/0/busy").asText())
                .contains(why, job);
        assertThat(nodes.ok("status")).contains("control/w0 is busy: other " + why);
        assertThat(nodes.get("/ui/cluster").body()).contains("Busy", why);

        // The other program stays, but leaves enough.
        write("used-0", "300");
        nodes.awaitJob(job, "running", "");
        assertThat(nodes.json("status", "--json").at("/workers/0").has("busy")).isFalse();

        // The worker runs out of memory in the middle of a step.
        write("used-0", "900");
        write("fault-0", "2 0");
        nodes.awaitJob(job, "queued", WAITS);
        nodes.awaitWorkers("busy");
        Files.delete(folder.resolve("fault-0"));
        write("used-0", "0");
        nodes.awaitJob(job, "running", "");
        nodes.awaitWorkers("running");
        nodes.ok("stop", job);
        nodes.awaitJob(job, "stopped", ".*");

        // A worker is not busy for a job that has ended.
        write("used-0", "900");
        nodes.ok("resume", job);
        nodes.awaitWorkers("busy");
        nodes.ok("stop", job);
        nodes.awaitJob(job, "stopped", ".*");
        nodes.awaitWorkers("idle");
    }

    private void checkEvaluation(NodeProcesses nodes) throws Exception {
        TinyModel.write(folder.resolve("model"));
        Files.writeString(
                Files.createDirectories(folder.resolve("exam/test")).resolve("arts.csv"),
                ",Question,A,B,C,D,Answer\n0,1+1,2,3,4,5,A\n");
        Path recipe = Files.writeString(
                folder.resolve("eval.yaml"),
                "kind: eval\neval: {model: model, tasks: [cmmlu], data: exam, partial: true}\n");

        String job = submit(nodes, recipe, "eval.device=cuda");
        nodes.awaitWorkers("busy");
        nodes.awaitJob(job, "queued", WAITS);
        write("used-0", "0");
        nodes.awaitJob(job, "succeeded", ".*");
        nodes.awaitWorkers("idle");
    }

    private static String submit(NodeProcesses nodes, Path recipe, String device) {
        return nodes.ok("submit", recipe, "--set", device);
    }

    private void write(String name, String text) throws IOException {
        Files.move(
                Files.writeString(folder.resolve("next"), text), folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }
}

package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.NodeProcesses;
import org.steelworks.ops.cli.TinyRun;

/** Reads the stand-in's NVML through real nodes. {@code gpu-actors/src/test/cuda/README.md} describes its files. */
@Tag("cuda")
@Tag("stand-in")
class CudaHealthSystemTest {
    @TempDir
    private Path folder;

    @Test
    void shouldReportEachGpuWhileOthersFailOrHang() throws Exception {
        write("nvml-2", "temperature 91 hw_thermal 1 hw_slowdown 1 corrected 5000000000 uncorrected 2 busy 97");
        write("nvml-0", "temperature 55 power_cap 1 consumer 1");
        try (NodeProcesses nodes = new NodeProcesses(folder)) {
            // The control node has the driver, but a broken file in place of NVML.
            Path broken = Files.createDirectory(folder.resolve("broken"));
            Files.writeString(broken.resolve("libnvidia-ml.so.1"), "no library");
            Path driver = Path.of(System.getenv("LD_LIBRARY_PATH").split(":", 2)[0], "libcuda.so.1");
            Files.createSymbolicLink(broken.resolve("libcuda.so.1"), driver);
            nodes.start(
                    NodeProcesses.CONTROL,
                    "control",
                    Map.of("LD_LIBRARY_PATH", broken.toString(), "CUDA_VISIBLE_DEVICES", "0"));
            nodes.start(
                    "far",
                    "data",
                    Map.of(
                            "STAND_IN_FOLDER",
                            folder.toString(),
                            "STAND_IN_USED_MIB",
                            "3",
                            "CUDA_VISIBLE_DEVICES",
                            "2,0"));

            awaitValue(nodes, NodeProcesses.CONTROL, "/0/problem", "libnvidia-ml.so.1 cannot be loaded");
            checkValues(nodes);
            checkXids(nodes);
            checkHangAndLoss(nodes);
        }
    }

    @Test
    @Timeout(600)
    void shouldChartTheLoadOnARunsGpu() throws Exception {
        write("nvml-0", "busy 5");
        write("nvml-2", "busy 97");
        Path recipe = TinyRun.write(folder.resolve("inputs"), TinyRun.ENDLESS);
        try (NodeProcesses nodes = new NodeProcesses(folder)) {
            nodes.start(NodeProcesses.CONTROL, "control, data");
            nodes.start(
                    "far",
                    "gpu",
                    Map.of(
                            "STAND_IN_FOLDER",
                            folder.toString(),
                            "STAND_IN_USED_MIB",
                            "1536",
                            "CUDA_VISIBLE_DEVICES",
                            "2"),
                    "worker { slots = 1, threads = 1 }");
            nodes.awaitWorkers("idle");
            String job = nodes.ok("submit", recipe, "--set", "train.device=cuda");

            await().atMost(Duration.ofMinutes(5))
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> nodes.get("/ui/runs/" + job).body().contains("chart-gpu_memory_gib"));
            JsonNode curves = new ObjectMapper()
                    .readTree(nodes.get("/api/v1/jobs/" + job + "/curves").body())
                    .path("curves");
            assertThat(curves.at("/gpu_utilization/value/0").asDouble()).isEqualTo(0.97);
            // The curve has the other program's 1.5 GiB and the worker's cache, which only grows. It has three
            // decimals.
            assertThat(curves.at("/gpu_memory_gib/value/0").asDouble())
                    .isGreaterThan(1.5)
                    .isLessThanOrEqualTo(1.5 + allocatedGib() + 0.0005);
        }
    }

    /** The memory that the processes have allocated on GPU 2, by the stand-in's own count. */
    private double allocatedGib() throws IOException {
        long bytes = 0;
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "allocated-2-*")) {
            for (Path file : files) {
                bytes += Long.parseLong(Files.readString(file).strip());
            }
        }
        return bytes / (double) (1L << 30);
    }

    private static void checkValues(NodeProcesses nodes) throws Exception {
        awaitValue(nodes, "far", "/1/temperature_celsius", "55");
        JsonNode gpus = awaitValue(nodes, "far", "/0/temperature_celsius", "91");
        assertThat(gpus).hasSize(2);
        assertThat(gpus.get(0).toString()).isEqualTo("""
                {"name":"cuda:0","busy":0.97,"memory_bytes":85899345920,"memory_used_bytes":3145728,\
                "uuid":"GPU-02f1f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff","nvml_index":5,"temperature_celsius":91,\
                "throttling":["hardware","thermal"],"ecc_corrected":5000000000,"ecc_uncorrected":2,\
                "xid_errors":[],"problem":null}""");
        assertThat(gpus.get(1).toString()).endsWith("""
                ["power_cap"],"ecc_corrected":null,"ecc_uncorrected":null,"xid_errors":null,"problem":null}""");
        assertThat(metrics(nodes))
                .contains(
                        "temperature_celsius{gpu=cuda:0,node=far} 91.0",
                        "throttled{gpu=cuda:0,node=far,reason=thermal} 1.0",
                        "throttled{gpu=cuda:1,node=far,reason=thermal} 0.0",
                        "ecc_uncorrected_errors{gpu=cuda:0,node=far} 2.0",
                        "xid_errors{gpu=cuda:0,node=far} 0.0")
                .doesNotContain("errors{gpu=cuda:1");
    }

    private void checkXids(NodeProcesses nodes) throws Exception {
        write("xid-2", "48 63 48");
        awaitValue(nodes, "far", "/0/xid_errors/0/count", "2");
        assertThat(metrics(nodes))
                .contains("xid_errors{gpu=cuda:0,node=far} 3.0", "xid_timestamp_seconds{gpu=cuda:0,node=far,xid=63}");
        assertThat(nodes.get("/ui/cluster").body()).contains("91 °C", "Thermal", "Xid 48 × 2", "test the GPU");
    }

    private void checkHangAndLoss(NodeProcesses nodes) throws Exception {
        write("nvml-2", "hang 1");
        awaitValue(nodes, "far", "/0/problem", "does not answer");
        write("nvml-0", "sw_thermal 1 power_brake 1");
        awaitValue(nodes, "far", "/1/throttling", "[\"thermal\",\"power_brake\"]");
        assertThat(folder.resolve("hung-2")).content().hasLineCount(1);
        assertThat(metrics(nodes))
                .contains("readable{gpu=cuda:0,node=far} 0.0", "xid_errors{gpu=cuda:0,node=far} 3.0")
                .doesNotContain("celsius{gpu=cuda:0");

        write("nvml-2", "temperature 62");
        write("nvml-0", "lost 1");
        awaitValue(nodes, "far", "/0/temperature_celsius", "62");
        awaitValue(nodes, "far", "/1/problem", "GPU is lost");
    }

    private void write(String name, String text) throws IOException {
        Files.move(
                Files.writeString(folder.resolve("next"), text), folder.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private static String metrics(NodeProcesses nodes) throws Exception {
        return nodes.get("/metrics").body().replace("\"", "");
    }

    /** Returns a node's devices once the value at {@code pointer} contains {@code text}. */
    private static JsonNode awaitValue(NodeProcesses nodes, String name, String pointer, String text) {
        return await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .until(
                        () -> devices(nodes, name),
                        gpus -> gpus.at(pointer).toString().contains(text));
    }

    private static JsonNode devices(NodeProcesses nodes, String name) throws IOException {
        nodes.requireAlive();
        for (JsonNode node : nodes.json("status", "--json").path("nodes")) {
            if (node.path("name").asText().equals(name)) {
                return node.path("devices");
            }
        }
        return MissingNode.getInstance();
    }
}

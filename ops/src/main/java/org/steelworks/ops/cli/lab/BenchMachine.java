package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.gpu.kernel.CpuInfo;
import org.steelworks.ops.platform.machine.MachineFacts;

/**
 * The machine and commit that a benchmark ran on.
 *
 * @param cpu the CPU's name, with the instruction sets that matter to the kernels
 * @param cores the number of cores that this process may use
 * @param memoryBytes the machine's total memory
 * @param commit the checkout's commit, or {@code unknown} outside a Git checkout
 */
record BenchMachine(String cpu, int cores, long memoryBytes, String commit) {
    private static final List<String> INSTRUCTIONS = List.of(
            "avx2", "avx512f", "avx512_bf16", "amx_bf16", "avx512_vnni", "asimd", "sve", "sve2", "bf16", "i8mm");
    private static final long GIT_SECONDS = 10;

    static BenchMachine read(Path home) throws IOException {
        MachineFacts facts = MachineFacts.read();
        return new BenchMachine(cpuName(), facts.cores(), facts.memoryBytes(), commit(home));
    }

    ObjectNode toJson() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("processor", cpu)
                .put("cores", cores)
                .put("memory_bytes", memoryBytes)
                .put("commit", commit);
    }

    private static String cpuName() {
        CpuInfo cpu = CpuInfo.read();
        TreeSet<String> flags = new TreeSet<>(cpu.features());
        flags.retainAll(INSTRUCTIONS);
        return cpu.name() + " (" + String.join(" ", flags) + ")";
    }

    private static String commit(Path home) {
        ProcessBuilder describe = new ProcessBuilder("git", "-C", home.toString(), "describe", "--always", "--dirty");
        try (ChildProcess git = ChildProcess.start(describe).withDeadline(Duration.ofSeconds(GIT_SECONDS))) {
            String output = new String(git.stdout().readAllBytes(), StandardCharsets.UTF_8).strip();
            return git.waitFor() == 0 ? output : "unknown";
        } catch (IOException e) {
            return "unknown";
        }
    }
}

package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;
import org.steelworks.core.io.ChildProcess;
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
    private static final List<String> INSTRUCTIONS =
            List.of("avx2", "avx512f", "avx512_bf16", "amx_bf16", "avx512_vnni");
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

    private static String cpuName() throws IOException {
        Path file = Path.of("/proc/cpuinfo");
        if (!Files.isReadable(file)) {
            return System.getProperty("os.arch");
        }
        String name = System.getProperty("os.arch");
        TreeSet<String> flags = new TreeSet<>();
        for (String line : Files.readAllLines(file, StandardCharsets.UTF_8)) {
            int colon = line.indexOf(':');
            if (line.startsWith("model name")) {
                name = line.substring(colon + 1).strip();
            } else if (line.startsWith("flags")) {
                flags.addAll(List.of(line.substring(colon + 1).strip().split(" ")));
            }
        }
        flags.retainAll(INSTRUCTIONS);
        return name + " (" + String.join(" ", flags) + ")";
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

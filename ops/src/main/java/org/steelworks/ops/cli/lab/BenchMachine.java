package org.steelworks.ops.cli.lab;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import java.util.TreeSet;
import org.steelworks.gpu.kernel.CpuInfo;
import org.steelworks.ops.platform.machine.MachineFacts;
import org.steelworks.ops.platform.version.ProductVersion;

/**
 * The machine and commit that a benchmark ran on.
 *
 * @param cpu the CPU's name, with the instruction sets that matter to the kernels
 * @param cores the number of cores that this process may use
 * @param memoryBytes the machine's total memory
 * @param commit the commit that {@code steel version} prints
 */
record BenchMachine(String cpu, int cores, long memoryBytes, String commit) {
    private static final List<String> INSTRUCTIONS = List.of(
            "avx2", "avx512f", "avx512_bf16", "amx_bf16", "avx512_vnni", "asimd", "sve", "sve2", "bf16", "i8mm");

    static BenchMachine read() throws IOException {
        MachineFacts facts = MachineFacts.read();
        return new BenchMachine(
                cpuName(),
                facts.cores(),
                facts.memoryBytes(),
                ProductVersion.read().commit());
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
}

package org.steelworks.gpu.kernel;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The CPU as {@code /proc/cpuinfo} describes it. The file has different fields on x86-64 and on ARM64. */
public final class CpuInfo {
    private static final Path FILE = Path.of("/proc/cpuinfo");
    private static final String UNKNOWN = "unknown";

    // Prefixes of the features that select kernels. Other features can change with a firmware or Linux update.
    private static final List<String> X86_VECTOR_FEATURES = List.of("avx", "amx", "sse", "fma");
    private static final List<String> ARM_VECTOR_FEATURES =
            List.of("asimd", "sve", "sme", "fphp", "bf16", "ebf16", "i8mm");

    private final String architecture;
    private final List<String> lines;

    CpuInfo(String architecture, List<String> lines) {
        this.architecture = architecture;
        this.lines = List.copyOf(lines);
    }

    public static CpuInfo read() {
        try {
            return new CpuInfo(
                    System.getProperty("os.arch"), Files.isReadable(FILE) ? Files.readAllLines(FILE) : List.of());
        } catch (IOException e) {
            throw new UncheckedIOException(FILE + " cannot be read: the CPU model is part of the fingerprint", e);
        }
    }

    boolean isArm() {
        return architecture.equals("aarch64");
    }

    /** A name for reports. Linux identifies ARM CPUs only by numbers. */
    public String name() {
        return isArm()
                ? architecture + " implementer " + all("CPU implementer") + " part " + all("CPU part")
                : values("model name").findFirst().orElse(architecture);
    }

    /** The instruction set extensions, by their names in Linux. */
    public List<String> features() {
        return values(isArm() ? "Features" : "flags")
                .limit(1)
                .flatMap(names -> Stream.of(names.split(" ")))
                .toList();
    }

    boolean hasBf16() {
        List<String> features = features();
        return isArm() ? features.contains("bf16") : features.contains("avx512_bf16") || features.contains("amx_bf16");
    }

    /** Stored runs hold these items, and digests depend on their order. */
    public Map<String, String> fingerprintItems() {
        Map<String, String> items = new LinkedHashMap<>();
        items.put("cpu.vendor", isArm() ? all("CPU implementer") : first("vendor_id"));
        items.put("cpu.family", isArm() ? architecture : first("cpu family"));
        items.put("cpu.model", isArm() ? all("CPU part") : first("model"));
        List<String> prefixes = isArm() ? ARM_VECTOR_FEATURES : X86_VECTOR_FEATURES;
        items.put(
                "cpu.vector",
                features().stream()
                        .filter(feature -> prefixes.stream().anyMatch(feature::startsWith))
                        .sorted()
                        .collect(Collectors.joining(" ")));
        return items;
    }

    private String first(String field) {
        return values(field).findFirst().orElse(UNKNOWN);
    }

    /** Joins the distinct values of all cores, because one ARM CPU can have several kinds of core. */
    private String all(String field) {
        String joined = values(field).distinct().sorted().collect(Collectors.joining("+"));
        return joined.isEmpty() ? UNKNOWN : joined;
    }

    private Stream<String> values(String field) {
        return lines.stream()
                .map(line -> line.split(":", 2))
                .filter(parts -> parts.length == 2 && parts[0].strip().equals(field))
                .map(parts -> parts[1].strip());
    }
}

package org.steelworks.ops.platform.machine;

import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.OperatingSystemMXBean;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The JVM of a process that computes: its flags and its environment. */
public final class WorkerJvm {
    /** Property with the archive of classes that the launcher made for this class path. */
    public static final String CLASSES = "steel.classes";

    private static final int YOUNG_MB = 16;

    private WorkerJvm() {}

    /**
     * The command up to the main class's own arguments, with the Java binary first.
     *
     * @param heapMb largest Java heap
     * @param directMb largest direct memory
     */
    public static List<String> command(int heapMb, long directMb, List<String> jvmFlags, String mainClass) {
        List<String> arguments = new ArrayList<>();
        arguments.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        arguments.addAll(access());
        arguments.add("-Xmx" + heapMb + "m");
        // what is not a tensor is small and short-lived: collect it often instead of keeping its memory
        arguments.add("-Xmn" + YOUNG_MB + "m");
        arguments.add("-XX:MaxDirectMemorySize=" + directMb + "m");
        arguments.add("-XX:+UseSerialGC");
        // the CPU decoder's weights may be most of the heap, so it grows in small steps
        arguments.add("-XX:MinHeapFreeRatio=10");
        arguments.addAll(sharedClasses());
        arguments.add("-Djava.net.preferIPv4Stack=true");
        arguments.addAll(jvmFlags);
        arguments.add("-cp");
        arguments.add(System.getProperty("java.class.path"));
        arguments.add(mainClass);
        return arguments;
    }

    /** Flags that let libraries use JDK internals and native code without warnings. The launcher has the same. */
    public static List<String> access() {
        List<String> flags = new ArrayList<>();
        for (String opened : List.of("jdk.internal.misc", "jdk.internal.module", "java.nio", "sun.nio.ch")) {
            flags.add("--add-opens");
            flags.add("java.base/" + opened + "=ALL-UNNAMED");
        }
        if (Runtime.version().feature() >= 24) {
            flags.addAll(List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        }
        return flags;
    }

    /**
     * Writes the compiler directives of a worker, and returns the flags that use them. They only save time, so there are no flags if
     * the disk has no room.
     *
     * @param file of this process alone, because a JVM refuses to start with a file that is being written
     */
    public static List<String> limitC2(Path file) {
        try (InputStream text = WorkerJvm.class.getResourceAsStream("worker-compiler.json")) {
            Files.copy(text, file, StandardCopyOption.REPLACE_EXISTING);
            return List.of("-XX:+UnlockDiagnosticVMOptions", "-XX:CompilerDirectivesFile=" + file);
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Flags that start a JVM from that archive, and without a word where it is gone or does not fit. */
    public static List<String> sharedClasses() {
        String archive = System.getProperty(CLASSES, "");
        return archive.isEmpty() || !Files.isReadable(Path.of(archive))
                ? List.of()
                : List.of(
                        "-Xshare:auto",
                        "-XX:SharedArchiveFile=" + archive,
                        Runtime.version().feature() >= 25 ? "-Xlog:cds*=off,aot*=off" : "-Xlog:cds*=off",
                        "-D" + CLASSES + "=" + archive);
    }

    /**
     * The heap limit of a process that may pack a model for the CPU decoder. Only what it uses takes memory. The JVM needs another
     * class archive above 32 GiB.
     */
    public static int modelHeapMb() {
        return (int) Math.min(30 << 10, Math.max(512, machineMb() * 3 / 4));
    }

    /** Memory of the machine, which its workers share: a JVM only needs a bound that no real run reaches. */
    public static long machineMb() {
        OperatingSystemMXBean os = ManagementFactory.getOperatingSystemMXBean();
        return os instanceof com.sun.management.OperatingSystemMXBean machine
                ? machine.getTotalMemorySize() >> 20
                : 16 << 10;
    }

    /**
     * Variables on top of the parent's own: threads are pinned, the allocator keeps what it has, nothing is fetched; cuBLAS
     * takes the same algorithm on every call and does not shorten fp32.
     */
    public static Map<String, String> environment(int threads) {
        Map<String, String> environment = new LinkedHashMap<>(threads(threads));
        environment.putAll(allocator());
        environment.put("CUBLAS_WORKSPACE_CONFIG", ":4096:8");
        environment.put("NVIDIA_TF32_OVERRIDE", "0");
        environment.put("DJL_OFFLINE", "true");
        environment.put("OPT_OUT_TRACKING", "true");
        return environment;
    }

    /** Variables that fix the number of threads of kernels. */
    public static Map<String, String> threads(int threads) {
        return Map.of("OMP_NUM_THREADS", Integer.toString(threads), "MKL_NUM_THREADS", Integer.toString(threads));
    }

    /**
     * Settings of glibc's allocator. By default it gives large tensors back to the kernel as soon as they are freed and
     * pays for their pages again; kept, training on CPUs is markedly faster. Small chunks are not cached: a cached one
     * counts as in use, and those that are cut off to align a tensor keep its hole from closing, so that the next tensor of
     * the same size does not fit and the heap grows by a fifth of a worker's memory.
     */
    public static Map<String, String> allocator() {
        return Map.of(
                "MALLOC_ARENA_MAX", "1",
                "MALLOC_MMAP_MAX_", "0",
                "MALLOC_TRIM_THRESHOLD_", "34359738368",
                "MALLOC_TOP_PAD_", "268435456",
                "GLIBC_TUNABLES", "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0");
    }
}

package org.steelworks.ops.platform.machine;

import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.SystemMemory;

/** Builds the JVM command line and environment of worker and other child processes. */
public final class WorkerJvm {
    /** The system property with the class data sharing (CDS) archive that the launcher built for this class path. */
    public static final String CDS_ARCHIVE_PROPERTY = "steel.classes";

    private static final int YOUNG_MB = 16;

    /**
     * How long an idle OpenMP thread spins. The default of several milliseconds keeps the gradient reduction off its
     * core, and makes training many times slower while another program runs. The launcher has the same value.
     */
    private static final String OPENMP_SPINS = "10000";

    private WorkerJvm() {}

    /**
     * Builds the command from the Java binary through the main class.
     *
     * @param heapMb the maximum heap size
     * @param directMb the maximum direct memory
     */
    public static List<String> command(int heapMb, long directMb, List<String> jvmFlags, String mainClass) {
        List<String> arguments = new ArrayList<>();
        arguments.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        arguments.addAll(moduleAccessFlags());
        arguments.add("-Xmx" + heapMb + "m");
        // objects other than tensors are small and short-lived, so a small young generation saves memory
        arguments.add("-Xmn" + YOUNG_MB + "m");
        arguments.add("-XX:MaxDirectMemorySize=" + directMb + "m");
        arguments.add("-XX:+UseSerialGC");
        // the CPU decoder's weights may be most of the heap, so it grows in small steps
        arguments.add("-XX:MinHeapFreeRatio=10");
        arguments.addAll(cdsFlags());
        arguments.add("-Djava.net.preferIPv4Stack=true");
        // the launcher corrects these three where the JVM would get them wrong
        arguments.add("-Duser.home=" + System.getProperty("user.home"));
        ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(flag -> flag.startsWith("-XX:ActiveProcessorCount=") || flag.startsWith("-XX:UseAVX="))
                .forEach(arguments::add);
        arguments.addAll(jvmFlags);
        arguments.add("-cp");
        arguments.add(System.getProperty("java.class.path"));
        arguments.add(mainClass);
        return arguments;
    }

    /** Flags that let libraries use JDK internals and native code without warnings. The launcher has the same. */
    public static List<String> moduleAccessFlags() {
        List<String> flags = new ArrayList<>();
        for (String packageName : List.of("jdk.internal.misc", "jdk.internal.module", "java.nio", "sun.nio.ch")) {
            flags.add("--add-opens");
            flags.add("java.base/" + packageName + "=ALL-UNNAMED");
        }
        flags.addAll(List.of("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow"));
        return flags;
    }

    /** Flags that load the CDS archive, and silently ignore a missing or incompatible one. */
    public static List<String> cdsFlags() {
        String archive = System.getProperty(CDS_ARCHIVE_PROPERTY, "");
        return archive.isEmpty() || !Files.isReadable(Path.of(archive))
                ? List.of()
                : List.of(
                        "-Xshare:auto",
                        "-XX:SharedArchiveFile=" + archive,
                        "-Xlog:cds*=off,aot*=off",
                        "-D" + CDS_ARCHIVE_PROPERTY + "=" + archive);
    }

    /**
     * The heap limit of a process that may pack a model for the CPU decoder. Unused heap takes no memory. The limit
     * stays below 32 GiB, above which the JVM needs a different CDS archive.
     */
    public static int modelHeapMb() {
        return (int) Math.min(30 << 10, Math.max(512, machineMb() * 3 / 4));
    }

    /**
     * The machine's total memory in MiB. Workers share it, but as a JVM limit it only has to exceed what any real run
     * uses.
     */
    public static long machineMb() {
        return SystemMemory.limit() >> 20;
    }

    /**
     * Environment variables to add to the parent's. They fix the thread count, make the allocator retain freed memory,
     * disable downloads and turn off TF32.
     */
    public static Map<String, String> environment(int threads) {
        Map<String, String> environment = new LinkedHashMap<>(threads(threads));
        environment.putAll(mallocEnvironment());
        environment.put("GOMP_SPINCOUNT", System.getenv().getOrDefault("GOMP_SPINCOUNT", OPENMP_SPINS));
        environment.put("NVIDIA_TF32_OVERRIDE", "0");
        environment.put("DJL_OFFLINE", "true");
        environment.put("OPT_OUT_TRACKING", "true");
        return environment;
    }

    /** Environment variables that fix the OpenMP and MKL thread counts. */
    public static Map<String, String> threads(int threads) {
        return Map.of("OMP_NUM_THREADS", Integer.toString(threads), "MKL_NUM_THREADS", Integer.toString(threads));
    }

    /**
     * Settings for glibc's malloc. By default it returns large freed tensors to the kernel, and then pays for page
     * faults again. Retaining that memory makes CPU training markedly faster.
     *
     * <p>The caches for small chunks are disabled. A cached chunk counts as in use, so the padding split off to align a
     * tensor would keep free blocks from coalescing. The next tensor of that size would then not fit, and the heap
     * would grow by a fifth of a worker's memory.
     */
    public static Map<String, String> mallocEnvironment() {
        return Map.of(
                "MALLOC_ARENA_MAX", "1",
                "MALLOC_MMAP_MAX_", "0",
                "MALLOC_TRIM_THRESHOLD_", "34359738368",
                "MALLOC_TOP_PAD_", "268435456",
                "GLIBC_TUNABLES", "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0");
    }
}

package org.steelworks.gpu.worker;

import com.sun.jna.Function;
import com.sun.jna.Structure;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.management.JMException;
import javax.management.ObjectName;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;

/** A process that trains a small model for many steps and prints its memory usage. */
final class LongRun {
    private LongRun() {}

    /** glibc's allocator statistics, with sizes in bytes. */
    @Structure.FieldOrder({
        "arena",
        "ordblks",
        "smblks",
        "hblks",
        "hblkhd",
        "usmblks",
        "fsmblks",
        "uordblks",
        "fordblks",
        "keepcost"
    })
    public static final class MallInfo extends Structure implements Structure.ByValue {
        public long arena;
        public long ordblks;
        public long smblks;
        public long hblks;
        public long hblkhd;
        public long usmblks;
        public long fsmblks;
        public long uordblks;
        public long fordblks;
        public long keepcost;
    }

    /**
     * Runs one worker with its data plane, feed and coordinator. Periodically prints {@code step resident allocated},
     * with sizes in bytes.
     *
     * @param arguments the warm-up steps, the normal steps, the leaking steps, the print interval, and the bytes leaked
     *     per leaking step
     */
    @SuppressWarnings("ModifiedButNotUsed")
    public static void main(String[] arguments) throws Exception {
        int warmUp = Integer.parseInt(arguments[0]);
        int lastNormalStep = warmUp + Integer.parseInt(arguments[1]);
        int steps = lastNormalStep + Integer.parseInt(arguments[2]);
        int interval = Integer.parseInt(arguments[3]);
        int leakBytes = Integer.parseInt(arguments[4]);
        List<ByteBuffer> leak = new ArrayList<>();
        try (LocalRun run = new LocalRun(setup(steps + 1), 1, 1)) {
            for (int step = interval; step <= steps; step += interval) {
                run.runUntil(step);
                for (int i = 0; step > lastNormalStep && i < interval; i++) {
                    leak.add(AlignedBuffers.allocate(leakBytes));
                }
                if (step == warmUp / 2) {
                    stopCompiling();
                }
                if (step > warmUp) {
                    System.out.println(step + " " + residentBytes() + " " + allocatedBytes());
                }
            }
            run.runToEnd();
        }
    }

    /**
     * A compilation takes up to 2 MB from the allocator, and the JVM returns them seconds later. That would look like a
     * leak, or hide one.
     */
    private static void stopCompiling() throws IOException, JMException {
        Path directives = Files.writeString(
                Files.createTempFile("directives", ".json"), "{\"match\": \"*.*\", \"Exclude\": true}");
        try {
            ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "compilerDirectivesAdd",
                            new Object[] {new String[] {directives.toString()}},
                            new String[] {String[].class.getName()});
        } finally {
            Files.delete(directives);
        }
    }

    private static long residentBytes() throws IOException {
        return Files.readAllLines(Path.of("/proc/self/status")).stream()
                .filter(line -> line.startsWith("RssAnon:"))
                .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
                .findFirst()
                .orElseThrow();
    }

    /** The bytes in use in the allocator, including mapped chunks. */
    private static long allocatedBytes() {
        MallInfo info = (MallInfo) Function.getFunction("c", "mallinfo2").invoke(MallInfo.class, new Object[0]);
        return info.uordblks + info.hblkhd;
    }

    private static RunSetup setup(int steps) {
        ModelSpec model = ModelSpec.builder()
                .vocabSize(61)
                .hiddenSize(16)
                .layers(1)
                .maxPositions(64)
                .heads(2, 2)
                .feedForward(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V3, MlpKind.SENET, 24, 1, 3, 1))
                .build();
        TrainSpec train = TrainSpec.builder()
                .steps(steps)
                .globalBatch(2)
                .microBatch(1)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1.0))
                .precision(TrainSpec.Precision.BF16_MIXED)
                .seed(1)
                .ignoreIndex(60)
                .build();
        return new RunSetup(new RunId("long"), model, train, 16, "", "", Long.MAX_VALUE, 0);
    }
}

package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jna.NativeLibrary;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.gpu.plan.GpuRoomRule;

/** Reads the stand-in's NVML in this process. {@code gpu-actors/src/test/cuda/README.md} describes its files. */
@Tag("cuda")
@Tag("stand-in")
class CudaNvmlSystemTest {
    private static final String REST = "f2f3-f4f5-f6f7-f8f9-fafbfcfdfeff";

    @TempDir
    private Path dir;

    @BeforeEach
    void setFolder() {
        NativeLibrary.getInstance("c")
                .getFunction("setenv")
                .invokeInt(new Object[] {"STAND_IN_FOLDER", dir.toString(), 1});
    }

    @AfterEach
    void unsetFolder() {
        NativeLibrary.getInstance("c").getFunction("unsetenv").invokeInt(new Object[] {"STAND_IN_FOLDER"});
    }

    @Test
    void shouldGiveEachWorkerItsOwnMigInstance() throws IOException {
        for (int minor = 0; minor < 2; minor++) {
            Files.createFile(dir.resolve("nvidia" + minor));
            Files.writeString(
                    Files.createDirectories(dir.resolve("gpus/" + minor)).resolve("information"),
                    "GPU UUID: GPU-0" + minor + "f1" + REST + "\nDevice Minor: " + minor + "\n");
        }
        Files.writeString(dir.resolve("nvml-1"), "temperature 71 mig " + 0b1001010);

        CudaDevices devices = CudaDevices.of(null, dir, dir.resolve("gpus"));

        assertThat(devices.names())
                .containsExactly("GPU-00f1" + REST, "MIG-0101" + REST, "MIG-0103" + REST, "MIG-0106" + REST);
        NodeFigures.Device instance = new NvmlDevice("cuda:2", devices.uuidOf(2, 4)).read(0);
        assertThat(instance.health().uuid()).isEqualTo("MIG-0103" + REST);
        assertThat(instance.health().problem()).isNull();
        assertThat(instance.health().temperature()).isEqualTo(71);
        assertThat(instance.memoryTotal()).isEqualTo(10L << 30);
    }

    @Test
    void shouldTellTheMemoryOfTheNodesProcessesFromThatOfOtherPrograms() throws IOException {
        NvmlDevice device = new NvmlDevice("cuda:0", "GPU-00f1" + REST);
        Process worker = new ProcessBuilder("cat").start();
        try {
            long stranger = ProcessHandle.current().parent().orElseThrow().pid();
            Files.writeString(dir.resolve("allocated-0-" + worker.pid()), Long.toString(60L << 30));
            Files.writeString(dir.resolve("allocated-0-" + stranger), Long.toString(5L << 30));
            Files.writeString(dir.resolve("used-0"), "1024");

            assertThat(device.room(GpuRoomProbe.ownProcesses()))
                    .contains(new GpuRoomRule(80L << 30, 66L << 30, 60L << 30));
            Files.writeString(dir.resolve("nvml-0"), "lost 1");
            assertThat(device.room(GpuRoomProbe.ownProcesses())).isEmpty();
        } finally {
            worker.destroy();
        }
    }

    /** The actions are those of {@code nvmlDeviceGpuRecoveryAction_t}. A lost GPU reports none. */
    @ParameterizedTest
    @CsvSource({
        "recovery 0, 62, false",
        "recovery 1, 13, true",
        "recovery 2, '', true",
        "recovery 4, 63, true",
        "recovery 5, 62, false",
        "lost 1, 79, true",
        "lost 1, 63, false"
    })
    void shouldJudgeAGpuByTheDriversRecoveryAction(String state, String xids, boolean damaged) throws IOException {
        NvmlDevice device = new NvmlDevice("cuda:0", "GPU-00f1" + REST);
        assertThat(device.read(0).health().showsDamage()).isFalse();

        Files.writeString(dir.resolve("nvml-0"), state);
        Files.writeString(dir.resolve("xid-0"), xids);

        assertThat(device.read(1).health().showsDamage()).isEqualTo(damaged);
    }
}

package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The machine has two sockets of eight CPUs. Each socket has two memory domains, and two GPUs. */
class SocketBindingTest {
    private static final List<String> GPUS = List.of("0000:17:00.0", "0000:3d:00.0", "0000:98:00.0", "0000:ba:00.0");

    @TempDir
    private Path root;

    private void write(String file, String text) throws IOException {
        Files.createDirectories(root.resolve(file).getParent());
        Files.writeString(root.resolve(file), text + "\n");
    }

    @BeforeEach
    void writeMachine() throws IOException {
        for (int gpu = 0; gpu < GPUS.size(); gpu++) {
            write(
                    "sys/bus/pci/devices/" + GPUS.get(gpu) + "/local_cpulist",
                    "%d-%d,%d-%d".formatted(2 * gpu, 2 * gpu + 1, 2 * gpu + 8, 2 * gpu + 9));
            write(
                    "sys/devices/system/cpu/cpu" + 2 * gpu + "/topology/core_siblings_list",
                    gpu < 2 ? "0-3,8-11" : "4-7,12-15");
        }
        write("proc/self/status", "Name:\tjava\nCpus_allowed_list:\t0-14");
    }

    @Test
    void shouldBindAWorkerToTheAllowedCpusOfItsSocket() {
        assertThat(new SocketBinding(root).cpus(GPUS, 1, 4, 3)).contains("0,1,2,3,8,9,10,11");
        assertThat(new SocketBinding(root).cpus(GPUS, 2, 4, 3)).contains("4,5,6,7,12,13,14");
    }

    @Test
    void shouldNotBindIfThatTakesBandwidthOrCoresAway() {
        assertThat(new SocketBinding(root).cpus(GPUS, 0, 2, 1)).as("one socket").isEmpty();
        assertThat(new SocketBinding(root).cpus(GPUS, 0, 4, 4))
                .as("8 threads on 7 CPUs")
                .isEmpty();
    }

    @Test
    void shouldNotBindIfTheSocketsAreUnknown() throws IOException {
        assertThat(new SocketBinding(root).cpus(List.of(), 0, 4, 1)).isEmpty();
        assertThat(new SocketBinding(root.resolve("absent")).cpus(GPUS, 0, 4, 1))
                .isEmpty();
        for (String gpu : GPUS) {
            write("sys/bus/pci/devices/" + gpu + "/local_cpulist", "0-15");
        }
        assertThat(new SocketBinding(root).cpus(GPUS, 0, 4, 1)).isEmpty();
    }

    @Test
    void shouldFindTheAddressOfAGpuThatIsNamedByItsUuid() throws IOException {
        write("gpus/" + GPUS.get(2) + "/information", "GPU UUID: \t GPU-0a1b\nDevice Minor: \t 0");

        assertThat(CudaDevices.of("GPU-0a1b", root, root.resolve("gpus")).addresses())
                .containsExactly(GPUS.get(2));
        assertThat(CudaDevices.of("0", root, root.resolve("gpus")).addresses()).isEmpty();
    }
}

package org.steelworks.core.io;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemMemoryTest {
    private static final long GIB = 1L << 30;

    @TempDir
    Path root;

    private void write(String name, Object content) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, content + "\n");
    }

    @BeforeEach
    void writeHostMeminfo() throws IOException {
        write("proc/meminfo", "MemTotal: 67108864 kB\nMemAvailable: 33554432 kB");
    }

    @Test
    void shouldReportTheLimitOfAParentCgroup() throws IOException {
        write("proc/self/cgroup", "0::/job/step");
        write("sys/fs/cgroup/job/step/memory.max", "max");
        assertThat(SystemMemory.read(root)).isEqualTo(new SystemMemory(64 * GIB, 32 * GIB));

        write("sys/fs/cgroup/job/memory.max", 16 * GIB);
        write("sys/fs/cgroup/job/memory.current", 10 * GIB);
        write("sys/fs/cgroup/job/memory.stat", "anon 1\nactive_file " + GIB + "\ninactive_file " + 2 * GIB);
        assertThat(SystemMemory.read(root)).isEqualTo(new SystemMemory(16 * GIB, 9 * GIB));

        write("sys/fs/cgroup/job/memory.max", GIB / 8);
        assertThat(SystemMemory.limit(root)).isEqualTo(GIB / 8);
    }

    @Test
    void shouldReportACgroupV1LimitInAContainer() throws IOException {
        write("proc/self/cgroup", "4:memory:/docker/a1\n2:cpu,cpuacct:/docker/a1\n0::/");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 9223372036854771712L);
        assertThat(SystemMemory.read(root)).isEqualTo(new SystemMemory(64 * GIB, 32 * GIB));

        write("sys/fs/cgroup/memory/memory.limit_in_bytes", 4 * GIB);
        write("sys/fs/cgroup/memory/memory.usage_in_bytes", 3 * GIB);
        write("sys/fs/cgroup/memory/memory.stat", "inactive_file 5\ntotal_inactive_file " + GIB);
        assertThat(SystemMemory.read(root)).isEqualTo(new SystemMemory(4 * GIB, 2 * GIB));
    }

    @Test
    void shouldAskTheJvmForTheLimitWithoutProc() {
        assertThat(SystemMemory.read(root.resolve("empty")).total()).isZero();
        assertThat(SystemMemory.limit(root.resolve("empty"))).isPositive();
    }
}

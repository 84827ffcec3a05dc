package org.steelworks.ops.platform.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.node.status.ResourceSampler;

class SystemStatsParserTest {
    @Test
    void shouldComputeCpuUtilizationBetweenTwoSamples() {
        SystemStatsParser.Ticks before = SystemStatsParser.ticks("cpu  100 0 50 800 50 0 0 0 7 7\ncpu0 1 2 3 4\n");
        SystemStatsParser.Ticks after = SystemStatsParser.ticks("cpu  160 10 60 860 60 0 0 0 9 9\n");

        assertThat(before).isEqualTo(new SystemStatsParser.Ticks(1000, 850));
        // 150 ticks elapsed, of which 60 were idle and 10 were iowait.
        assertThat(after.utilizationSince(before)).isEqualTo(1 - 70.0 / 150);
        assertThat(after.utilizationSince(after)).isNull();
    }

    @Test
    void shouldListTheWorkingDiskAndSkipMissingFolders() {
        Path workingDir = Path.of("").toAbsolutePath();

        List<NodeFigures.Disk> disks =
                ResourceSampler.disks(List.of(workingDir), List.of(workingDir.getParent(), Path.of("/no/such/folder")));

        assertThat(disks)
                .extracting(NodeFigures.Disk::path)
                .contains(workingDir.toString())
                .doesNotContain("/no/such/folder");
        assertThat(disks.get(0).free())
                .isPositive()
                .isLessThanOrEqualTo(disks.get(0).total());
    }
}

package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.generation.Base;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.run.machine.CoordinatorMachine;

/** Counts the bytes that the coordinator allocates for the messages that every worker sends all the time. */
class HeartbeatCostTest {
    private static final int MESSAGES = 2048;

    @TempDir
    Path folder;

    @Test
    void shouldSpendNoMoreOnAMessageWith1024WorkersThanWith16() throws IOException {
        // The JIT compiler may remove some allocations between the two counts. Growth with the workers would give 64.
        assertThat(allocatedBytes(1024)).isLessThan(3 * allocatedBytes(16));
    }

    private long allocatedBytes(int count) throws IOException {
        DriverFixture run = new DriverFixture(folder, count);
        run.findBase(Base.initial());
        run.workers.forEach(worker -> run.send(worker.reports(new StepNotice.Ready(1))));
        assertThat(run.driver.status().phase()).isEqualTo(CoordinatorMachine.Phase.RUNNING);

        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < MESSAGES; i++) {
            DriverFixture.Worker worker = run.workers.get(i % count);
            run.send(worker.reports(new StepNotice.Heartbeat(1, Progress.NONE, -1, List.of())));
            run.send(worker.offers());
        }
        return threads.getCurrentThreadAllocatedBytes() - before;
    }
}

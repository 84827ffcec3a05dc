package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.run.machine.RunNotice;

class RunDriverTest {
    @TempDir
    Path folder;

    @Test
    void shouldFailARunWhoseCheckpointsAreLost() throws IOException {
        DriverFixture run = new DriverFixture(folder, 2);

        run.findBase(null);

        assertThat(run.disk.events).extracting(RunNotice::type).contains(RunNotice.Type.FAILED);
    }

    @Test
    void shouldIgnoreAFailedSearchThatTheRunNoLongerWaitsFor() throws IOException {
        DriverFixture run = new DriverFixture(folder, 2);
        run.driver.onSchedulerCommand(new RunCommand.Stop());
        run.settle();

        run.findBase(null);

        assertThat(run.disk.events).extracting(RunNotice::type).isNotEmpty().doesNotContain(RunNotice.Type.FAILED);
    }
}

package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code steel stop}. */
@Command(
        name = "stop",
        description = "Stop a job and save its last step. steel resume continues from that step.",
        mixinStandardHelpOptions = true)
public final class StopCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @Override
    public Integer call() throws IOException {
        return job.change("stop", body -> {});
    }
}

package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code steel priority}. */
@Command(
        name = "priority",
        description = "Change the priority of a job. Jobs with a higher priority start first.",
        mixinStandardHelpOptions = true)
public final class PriorityCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @Parameters(index = "1", paramLabel = "P", description = "New priority, an integer.")
    private int priority;

    @Override
    public Integer call() throws IOException {
        return job.change("priority", body -> body.put("priority", priority));
    }
}

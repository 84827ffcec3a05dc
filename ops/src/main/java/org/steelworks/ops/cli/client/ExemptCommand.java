package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code steel exempt}. */
@Command(
        name = "exempt",
        description =
                "Keep the scheduler from pausing a job. The job can still shrink to its minimum, and never overtakes a waiting job.",
        mixinStandardHelpOptions = true)
public final class ExemptCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @Option(names = "--undo", description = "Let the job be paused again.")
    private boolean undo;

    @Override
    public Integer call() throws IOException {
        return job.change("exempt", body -> body.put("exempt", !undo));
    }
}

package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code steel scale}. */
@Command(
        name = "scale",
        description = "Change the number of workers of a running job (elastic scaling).",
        mixinStandardHelpOptions = true)
public final class ScaleCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @ArgGroup(multiplicity = "1")
    private WorkerCount wanted;

    /** The worker count, given as a parameter or as an option. */
    private static final class WorkerCount {
        @Parameters(index = "1", paramLabel = "N", description = "Number of workers.")
        private Integer number;

        @Option(names = "--workers", paramLabel = "N", description = "Same as the parameter N.")
        private Integer workers;
    }

    @Override
    public Integer call() throws IOException {
        int workers = wanted.number != null ? wanted.number : wanted.workers;
        return job.change("scale", body -> body.put("workers", workers));
    }
}

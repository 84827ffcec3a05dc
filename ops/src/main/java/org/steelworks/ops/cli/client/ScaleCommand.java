package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code steel scale}. */
@Command(
        name = "scale",
        description =
                "Change the most workers that a job gets (elastic scaling). It may get fewer while it shares the cluster.",
        mixinStandardHelpOptions = true)
public final class ScaleCommand implements Callable<Integer> {
    @Mixin
    private JobOptions job;

    @Parameters(index = "1", arity = "0..1", paramLabel = "N", description = "Number of workers.")
    private Integer workersParameter;

    @Option(names = "--workers", paramLabel = "N", description = "Same as the parameter N.")
    private Integer workersOption;

    @Override
    public Integer call() throws IOException {
        if ((workersParameter == null) == (workersOption == null)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "give the number of workers once, as in steel scale ID N or steel scale ID --workers N");
        }
        int workers = workersParameter != null ? workersParameter : workersOption;
        return job.change("scale", body -> body.put("workers", workers));
    }
}

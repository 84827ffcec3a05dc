package org.steelworks.ops.cli.client;

import java.io.IOException;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel logs}. */
@Command(name = "logs", description = "Print a job's log.", mixinStandardHelpOptions = true)
public final class LogsCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private JobOptions target;

    @Option(
            names = {"-f", "--follow"},
            description = "Follow the log until the job ends. Reconnects after a lost connection.")
    private boolean follow;

    @Override
    public Integer call() throws IOException, InterruptedException {
        LogFollower log = new LogFollower(
                target.client(),
                target.id(),
                spec.commandLine().getOut(),
                spec.commandLine().getErr());
        if (follow) {
            log.follow();
        } else {
            log.printAvailable();
        }
        return 0;
    }
}

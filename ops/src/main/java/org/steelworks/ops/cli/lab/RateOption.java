package org.steelworks.ops.cli.lab;

import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.platform.machine.LinkRate;
import picocli.CommandLine.Option;

/** The option for a machine's bandwidth limit. */
final class RateOption {
    @Option(
            names = "--rate",
            paramLabel = "R",
            defaultValue = "100Mbit",
            description = "Bandwidth limit in each direction (default: ${DEFAULT-VALUE}).")
    private String rate;

    LinkRate rate() {
        try {
            return LinkRate.of(rate);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
        }
    }
}

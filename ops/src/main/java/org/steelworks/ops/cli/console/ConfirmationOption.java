package org.steelworks.ops.cli.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Requires the user to confirm a destructive action by repeating the target's name. */
public final class ConfirmationOption {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--yes",
            paramLabel = "NAME",
            description = "Confirm without a prompt, by repeating the target's name.")
    private String yes;

    /**
     * Checks {@code --yes}, or prompts on a terminal.
     *
     * @param action the action, as a sentence without the final period
     * @throws CommandFailure if the name does not match, or if there is neither {@code --yes} nor a terminal
     */
    public void require(String name, String action) throws IOException {
        String confirmation = yes;
        Streams streams = Invocation.of(spec).streams();
        if (confirmation == null && streams.terminal()) {
            streams.err().print(action + ". Type " + name + " to continue: ");
            streams.err().flush();
            confirmation = new BufferedReader(new InputStreamReader(streams.in(), StandardCharsets.UTF_8)).readLine();
        }
        if (confirmation == null || !confirmation.strip().equals(name)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    confirmation == null
                            ? action + ": confirm it with --yes " + name
                            : "'" + confirmation.strip() + "' is not " + name + ": nothing was done");
        }
    }
}

package org.steelworks.ops.cli.console;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Nothing is broken on purpose before its name was given twice. */
public final class Confirmed {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--yes",
            paramLabel = "NAME",
            description = "Confirm without a prompt, by repeating the target's name.")
    private String yes;

    /**
     * Asks.
     *
     * @param what will happen, as a sentence without its end
     * @throws CommandFailure where the name is another one, or nobody can be asked
     */
    public void require(String name, String what) throws IOException {
        String given = yes;
        Streams streams = Invocation.of(spec).streams();
        if (given == null && streams.terminal()) {
            streams.err().print(what + ". Type " + name + " to continue: ");
            streams.err().flush();
            given = new BufferedReader(new InputStreamReader(streams.in(), StandardCharsets.UTF_8)).readLine();
        }
        if (given == null || !given.strip().equals(name)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    given == null
                            ? what + ": confirm it with --yes " + name
                            : "'" + given.strip() + "' is not " + name + ": nothing was done");
        }
    }
}

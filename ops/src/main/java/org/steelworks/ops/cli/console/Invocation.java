package org.steelworks.ops.cli.console;

import org.steelworks.ops.jobs.prepare.LocalPrepare;
import picocli.CommandLine.Model.CommandSpec;

/** The context shared by all subcommands of one command line. The root command implements it. */
public interface Invocation {
    static Invocation of(CommandSpec spec) {
        return (Invocation) spec.root().userObject();
    }

    Streams streams();

    /** Whether the user asked for no progress output. */
    boolean quiet();

    /** The actor system for preprocessing in this process. The caller closes it. */
    LocalPrepare preprocessing();

    /** Prints a progress message to standard error, except in quiet mode. */
    default void note(String line) {
        if (!quiet()) {
            streams().err().println(line);
            streams().err().flush();
        }
    }

    default StatusLine status() {
        return new StatusLine(streams(), quiet(), System::nanoTime);
    }

    default ProgressLine progress(String label) {
        return new ProgressLine(streams(), quiet(), label, System::nanoTime);
    }
}

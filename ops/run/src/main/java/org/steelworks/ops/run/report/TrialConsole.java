package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Path;

/** Receives the messages while models are tried on held-out data, and does the replays that they need. */
public interface TrialConsole {
    /** Prints a choice or a warning. */
    void println(String line);

    /** Announces a slow step. A quiet command does not print it. */
    void note(String line);

    /** Returns a folder with the model of {@code RUN@STEP}, and any other path unchanged. */
    Path localStep(Path model) throws IOException;
}

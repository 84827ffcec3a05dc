package org.steelworks.ops.cli.console;

import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.replay.Replay;
import picocli.CommandLine.Model.CommandSpec;

/** Shows the progress and remaining time of a replay, which recomputes a run's training steps. */
public final class ReplayProgress implements Replay.Listener, AutoCloseable {

    private final CommandSpec command;
    private final String label;
    /** Null until the first step is computed, so that data loading does not skew the time estimate. */
    private ProgressLine line;

    public ReplayProgress(CommandSpec command, String label) {
        this.command = command;
        this.label = label;
    }

    @Override
    public synchronized void note(String message) {
        close();
        command.commandLine().getErr().println(InputReport.escapeControlCharacters(message));
    }

    @Override
    public synchronized void onProgress(long done, long total) {
        line = line == null ? Invocation.of(command).progress(label) : line;
        line.show(done, total, done + "/" + total + " steps");
    }

    @Override
    public synchronized void close() {
        if (line != null) {
            line.close();
            line = null;
        }
    }
}

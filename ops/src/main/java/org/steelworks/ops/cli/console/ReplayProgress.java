package org.steelworks.ops.cli.console;

import org.steelworks.data.finetune.row.InputReport;
import org.steelworks.ops.run.replay.Replay;
import picocli.CommandLine.Model.CommandSpec;

/** Shows a replay on the console, with the time left. */
public final class ReplayProgress implements Replay.Listener, AutoCloseable {

    private final CommandSpec command;
    private final String label;
    /** Null until a step is computed, so that opening the data does not count for the time left. */
    private ProgressLine line;

    public ReplayProgress(CommandSpec command, String label) {
        this.command = command;
        this.label = label;
    }

    @Override
    public synchronized void note(String sentence) {
        close();
        command.commandLine().getErr().println(InputReport.visible(sentence));
    }

    @Override
    public synchronized void computed(long done, long total) {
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

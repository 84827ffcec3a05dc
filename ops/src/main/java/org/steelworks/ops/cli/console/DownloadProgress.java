package org.steelworks.ops.cli.console;

import org.steelworks.core.hub.HubName;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubProgress;
import picocli.CommandLine.Model.CommandSpec;

/** Shows the download of one model on standard error. Not thread-safe. */
public final class DownloadProgress implements HubProgress, AutoCloseable {
    /** Smaller downloads, such as a config file, do not print a "Downloading" message. */
    private static final long MIN_ANNOUNCED_BYTES = 100_000;

    private final CommandSpec command;
    private ProgressLine line;
    private long lineTotal;

    public DownloadProgress(CommandSpec command) {
        this.command = command;
    }

    @Override
    public void onBytes(HubName model, long done, long total) {
        if (line == null || total != lineTotal) {
            if (total >= MIN_ANNOUNCED_BYTES && !Invocation.of(command).quiet()) {
                note("Downloading " + Hub.formatSize(total) + " of " + model);
            }
            line = Invocation.of(command).progress("downloading");
            lineTotal = total;
        }
        line.show(done, total, Hub.formatSize(done) + " of " + Hub.formatSize(total));
    }

    @Override
    public void note(String message) {
        close();
        command.commandLine().getErr().println(message);
    }

    @Override
    public void close() {
        if (line != null) {
            line.close();
        }
    }
}

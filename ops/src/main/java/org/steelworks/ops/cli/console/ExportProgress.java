package org.steelworks.ops.cli.console;

import java.io.PrintWriter;
import java.util.function.Supplier;
import org.steelworks.ops.run.export.ModelExporter;
import picocli.CommandLine.Model.CommandSpec;

/** Shows an export's messages, progress and remaining time on standard error. Not thread-safe. */
public final class ExportProgress implements ModelExporter.Listener {
    private final PrintWriter err;
    private final Supplier<ProgressLine> lines;
    /** Null until the first weights are read, so that opening the model does not skew the time estimate. */
    private ProgressLine line;

    public ExportProgress(CommandSpec command) {
        this(command.commandLine().getErr(), () -> Invocation.of(command).progress("exporting"));
    }

    ExportProgress(PrintWriter err, Supplier<ProgressLine> lines) {
        this.err = err;
        this.lines = lines;
    }

    @Override
    public void accept(String message) {
        close();
        err.println(message);
    }

    @Override
    public void onProgress(long done, long total) {
        line = line == null ? lines.get() : line;
        line.show(done, total, "of the weights");
    }

    @Override
    public void close() {
        if (line != null) {
            line.close();
        }
    }
}

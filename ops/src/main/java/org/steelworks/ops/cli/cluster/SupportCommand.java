package org.steelworks.ops.cli.cluster;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.concurrent.Callable;
import org.steelworks.ops.admin.support.SupportBundle;
import org.steelworks.ops.cli.client.ClusterOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel support}. */
@Command(
        name = "support",
        description = "Create a support bundle for a bug report: versions, machine details, status, logs, events"
                + " and recipes. It has no data, weights, tokens or keys.",
        mixinStandardHelpOptions = true,
        footer = {"", "The bundle is a zip of text files. Review it before you share it."})
public final class SupportCommand implements Callable<Integer> {
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss").withZone(ZoneOffset.UTC);

    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "DIR", arity = "0..*", description = "Node folders and run folders.")
    private List<Path> folders = List.of();

    @Mixin
    private ClusterOptions cluster;

    @Option(names = "--out", paramLabel = "FILE", description = "The file to write (default: steel-support-TIME.zip).")
    private Path out;

    @Override
    public Integer call() throws IOException {
        for (Path folder : folders) {
            if (!Files.isDirectory(folder)) {
                throw new CommandFailure(CommandFailure.NOT_FOUND, "there is no folder " + folder);
            }
        }
        Path file = out != null
                ? out
                : Path.of("steel-support-" + TIME.format(Clock.systemUTC().instant()) + ".zip");
        if (Files.exists(file)) {
            throw new CommandFailure(CommandFailure.USAGE, file + " already exists: name another file with --out");
        }
        PrintWriter err = spec.commandLine().getErr();
        try (SupportBundle bundle = new SupportBundle(file)) {
            bundle.add("version.json", captureOutput(new VersionCommand(), "--json"));
            bundle.add("doctor.txt", captureOutput(new DoctorCommand()));
            bundle.add("status.json", status());
            for (Path folder : folders) {
                int previousEntryCount = bundle.names().size();
                if (Files.exists(folder.resolve("recipe.resolved.yaml"))) {
                    bundle.addRun(folder.getFileName().toString(), folder);
                } else {
                    bundle.addNode(folder);
                }
                if (bundle.names().size() == previousEntryCount) {
                    err.println("Warning: nothing was packed from " + folder
                            + ": check that it is the folder of a node or a run");
                }
            }
            bundle.names().forEach(name -> err.println("  " + name));
        }
        spec.commandLine().getOut().println(file);
        return 0;
    }

    private static String captureOutput(Object command, String... arguments) {
        StringWriter text = new StringWriter();
        PrintWriter writer = new PrintWriter(text);
        new CommandLine(command).setOut(writer).setErr(writer).execute(arguments);
        writer.flush();
        return text.toString();
    }

    private String status() throws IOException {
        try {
            return cluster.client().status().toPrettyString() + "\n";
        } catch (CommandFailure failure) {
            return JsonNodeFactory.instance
                            .objectNode()
                            .put("error", failure.getMessage())
                            .toPrettyString()
                    + "\n";
        }
    }
}

package org.steelworks.ops.cli.model;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.steelworks.checkpoint.huggingface.ModelExport;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.ExportProgress;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.remote.s3.S3Output;
import org.steelworks.ops.run.export.GgufFiles;
import org.steelworks.ops.run.export.ModelEdits;
import org.steelworks.ops.run.export.ModelExporter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code steel export}: writes a checkpoint as a Hugging Face folder or a GGUF file. */
@Command(
        name = "export",
        description = "Export a checkpoint as a Hugging Face folder or a GGUF file.",
        mixinStandardHelpOptions = true)
public final class ExportCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Mixin
    private ModelArgument checkpoint;

    @Option(
            names = "--out",
            required = true,
            paramLabel = "D",
            converter = S3Arguments.PathOrUrl.class,
            description = "Folder to create, or the file with --format gguf. May be an s3:// URL.")
    private Path out;

    @Mixin
    private FormOptions form;

    @Option(
            names = "--tokenizer",
            paramLabel = "DIR",
            converter = HubArguments.Tokenizer.class,
            description = "Tokenizer folder or Hugging Face Hub name (default: the run's tokenizer).")
    private Path tokenizer;

    @Option(
            names = "--scores",
            paramLabel = "DIR",
            description = "Results of steel eval for these weights, to list in the model card; may be repeated"
                    + " (default: searched for next to the run and in the current folder).")
    private List<Path> scores = new ArrayList<>();

    @Mixin
    private BaseOption base;

    @Mixin
    private EditOptions editOptions;

    @Override
    public Integer call() throws IOException {
        form.check();
        boolean gguf = form.isGguf();
        Optional<S3Url> url = S3Url.fromPath(out);
        Object exported;
        if (url.isPresent()) {
            exportToS3(url.get(), gguf);
            exported = url.get();
        } else if (gguf) {
            GgufFiles files = exportGguf(out);
            printSummary(files, files.modelfile().toString());
            exported = files.file();
        } else {
            exported = exportFolder(out).folder();
        }
        ExportAdvice advice = new ExportAdvice(spec, checkpoint);
        String local = url.map(S3Url::name).orElse(out.toString());
        (gguf ? advice.forGguf(local) : List.of(advice.forFolder(local)))
                .forEach(spec.commandLine().getErr()::println);
        spec.commandLine().getOut().println(exported);
        return 0;
    }

    private void exportToS3(S3Url url, boolean gguf) throws IOException {
        try (S3Output output = new S3Output(url);
                S3Arguments.Progress progress = new S3Arguments.Progress(spec, "uploading")) {
            if (gguf) {
                output.claimFile(GgufFiles.modelfileNames(url.name()));
                GgufFiles files = exportGguf(output.path());
                S3Url modelfile = output.publishFile(files.modelfile(), progress);
                progress.close();
                printSummary(files, modelfile.toString());
            } else {
                // a run may have a newer checkpoint by now, so no earlier result is reused
                String attempt = UUID.randomUUID().toString();
                output.claimFolder(attempt);
                output.clear();
                exportFolder(output.path());
                output.publishFolder(attempt, progress);
            }
        }
    }

    private ModelExport.Report exportFolder(Path target) throws IOException {
        return exporter().toFolder(form.title(out), form.dtype(), form.isAdapter(), scores, target);
    }

    private void printSummary(GgufFiles files, String modelfile) {
        PrintWriter err = spec.commandLine().getErr();
        files.notes().forEach(err::println);
        err.println("wrote " + files.bytes() + " bytes as " + form.ggufType().key()
                + String.format(Locale.ROOT, " (%.2f bits per weight)", files.bitsPerWeight()) + ", and " + modelfile
                + " for ollama create");
    }

    private GgufFiles exportGguf(Path target) throws IOException {
        if (!scores.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, "a GGUF file has no model card: leave out --scores");
        }
        return exporter().toGguf(form.title(out), form.ggufType(), target);
    }

    private ModelExporter exporter() {
        Path model = checkpoint.path();
        ModelEdits edits = editOptions.edits(checkpoint);
        if (form.isAdapter() && !edits.equals(ModelEdits.NONE)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--layers, --average-with, --average-last, --add-tokens and --add-special-tokens change the"
                            + " merged model, which an adapter cannot express: leave out --adapter");
        }
        if (Invocation.of(spec).streams().terminal()) {
            // Opening verifies a checkpoint's checksums, and reports no progress.
            Invocation.of(spec).note("checking " + model);
        }
        return new ModelExporter(
                model, base.folder(), tokenizer, edits, form.allowsDoubtful(), new ExportProgress(spec));
    }
}

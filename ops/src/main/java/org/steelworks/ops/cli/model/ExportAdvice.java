package org.steelworks.ops.cli.model;

import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.workflow.text.ShellArgument;
import picocli.CommandLine.Model.CommandSpec;

/** The commands with which a user serves and checks an export. They repeat the arguments as they were typed. */
final class ExportAdvice {
    /** Where llama-server listens by default. */
    private static final String SERVER = " --server http://127.0.0.1:8080";

    private static final List<String> MODEL_OPTIONS = List.of(HubArguments.BASE_OPTION, "--tokenizer");

    private final String source;
    private final String edits;

    ExportAdvice(CommandSpec export, ModelArgument model) {
        this.source = argument(model.typed().toString()) + typed(export, MODEL_OPTIONS);
        this.edits = typed(export, EditOptions.NAMES);
    }

    /** @param file the exported file, or the name of its download */
    List<String> forGguf(String file) {
        String serve = "serve it with: llama-server -m " + argument(file) + " --jinja";
        if (edits.isEmpty()) {
            return List.of(serve, "check that server with: steel check " + source + SERVER);
        }
        String folder = argument(file.replaceFirst("\\.gguf$", "") + "-folder");
        return List.of(
                serve,
                "a check needs the edited model as a folder: steel export " + source + edits + " --out " + folder,
                "check that server with: steel check " + folder + SERVER);
    }

    /** @param folder the exported folder, or the name of its download */
    String forFolder(String folder) {
        return "check a server that runs it with: steel check " + (edits.isEmpty() ? source : argument(folder))
                + SERVER;
    }

    private static String typed(CommandSpec export, List<String> options) {
        return options.stream()
                .flatMap(option -> export.findOption(option).originalStringValues().stream()
                        .map(value -> " " + option + " " + argument(value)))
                .collect(Collectors.joining());
    }

    /** A path that begins with a dash would be read as an option. */
    private static String argument(String text) {
        return ShellArgument.of(text.startsWith("-") ? "./" + text : text);
    }
}

package org.steelworks.ops.cli;

import static org.steelworks.core.testkit.ReferencePage.code;
import static org.steelworks.core.testkit.ReferencePage.escape;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.ReferencePage;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

class CommandReferenceTest {
    private final ReferencePage page = new ReferencePage("Commands");

    @Test
    void shouldDocumentEveryCommandAndOption() throws IOException {
        CommandLine steel = new CommandLine(CommandSpec.create().name("steel"));
        Subcommands.addTo(steel);
        steel.setUsageHelpWidth(ReferencePage.WIDTH);
        steel.setColorScheme(Help.defaultColorScheme(Help.Ansi.OFF));

        page.paragraph("This page has the text of `steel COMMAND --help`. Every command also takes `--quiet` to hide"
                + " progress and `--debug` to print stack traces. See also the [exit codes](errors.md#exit-codes). The"
                + " launcher adds `steel dist`, which builds an archive that needs only Java, and"
                + " [`steel test`](../../CONTRIBUTING.md#build-and-test).");
        page.paragraph(visible(steel)
                .map(CommandLine::getCommandName)
                .map(name -> "[" + name + "](#steel-" + name + ")")
                .collect(Collectors.joining(", ")));
        visible(steel).forEach(command -> describe(command, 2));
        page.assertMatchesFile("commands.md");
    }

    private void describe(CommandLine command, int level) {
        CommandSpec spec = command.getCommandSpec();
        page.heading(level, spec.qualifiedName());
        String description = text(spec.usageMessage().description());
        page.paragraph(escape(description.lines().findFirst().orElse("")));
        page.block(command.getHelp().synopsis(0).strip());
        List<ArgSpec> arguments = Stream.<ArgSpec>concat(
                        spec.positionalParameters().stream(),
                        spec.options().stream().filter(option -> !option.usageHelp() && !option.versionHelp()))
                .filter(argument -> !argument.hidden())
                .toList();
        if (!arguments.isEmpty()) {
            page.table("Argument", "Meaning");
            arguments.forEach(argument -> page.row(code(label(argument)), escape(text(argument.description()))));
        }
        String notes = (description.lines().skip(1).collect(Collectors.joining("\n")) + "\n"
                        + text(spec.usageMessage().footer()))
                .strip();
        if (!notes.isEmpty()) {
            page.block(notes);
        }
        visible(command).forEach(subcommand -> describe(subcommand, level + 1));
    }

    private static String label(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
        }
        return argument.paramLabel();
    }

    private static String text(String[] lines) {
        return Help.Ansi.OFF
                .string(String.join("\n", lines))
                .replace("%n", "\n")
                .replace("%%", "%");
    }

    private static Stream<CommandLine> visible(CommandLine parent) {
        return parent.getSubcommands().values().stream()
                .distinct()
                .filter(command -> !command.getCommandSpec().usageMessage().hidden());
    }
}

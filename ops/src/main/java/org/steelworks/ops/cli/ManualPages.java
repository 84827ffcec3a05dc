package org.steelworks.ops.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel generate-man}: writes the help text of every command as a manual page. */
@Command(
        name = "generate-man",
        description = "Write manual pages of all commands.",
        hidden = true,
        mixinStandardHelpOptions = true)
final class ManualPages implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "DIR", description = "Folder for the pages.")
    private Path folder;

    @Override
    public Integer call() throws IOException {
        Files.createDirectories(folder);
        write(new CommandHelp(spec.root()));
        return 0;
    }

    private void write(CommandHelp command) throws IOException {
        Files.writeString(folder.resolve(pageName(command) + ".1"), page(command), StandardCharsets.UTF_8);
        for (CommandHelp subcommand : command.subcommands()) {
            write(subcommand);
        }
    }

    private static String pageName(CommandHelp command) {
        return command.spec().qualifiedName("-");
    }

    /** Renders one page with the man(7) macros. */
    private static String page(CommandHelp command) {
        StringBuilder page = new StringBuilder();
        String name = pageName(command);
        page.append(".TH \"").append(escaped(name.toUpperCase(Locale.ROOT))).append("\" 1 \"\" \"Steelworks\"\n");
        page.append(".SH NAME\n").append(line(name + " - " + command.summary()));
        page.append(".SH SYNOPSIS\n").append(line(command.synopsis()));
        page.append(".SH DESCRIPTION\n").append(line(command.summary()));
        appendExamples(command, page);
        page.append(".SH OPTIONS\n");
        command.parameters().forEach(parameter -> appendArgument(parameter, page));
        for (CommandHelp.Section section : command.sections()) {
            page.append(".SS ").append(line(section.heading()));
            section.options().forEach(option -> appendArgument(option, page));
        }
        if (!command.subcommands().isEmpty()) {
            page.append(".SH COMMANDS\n");
            command.subcommands().forEach(each -> appendItem(pageName(each) + "(1)", each.summary(), page));
        }
        if (!command.notes().isEmpty()) {
            page.append(".SH NOTES\n");
            command.notes().lines().forEach(note -> page.append(note.isBlank() ? ".PP\n" : line(note) + ".br\n"));
        }
        return page.toString();
    }

    private static void appendExamples(CommandHelp command, StringBuilder page) {
        if (!command.examples().isEmpty()) {
            page.append(".SH EXAMPLES\n");
        }
        for (HelpEntry.Example example : command.examples()) {
            page.append(".PP\n").append(line(example.purpose())).append(".RS\n.nf\n");
            example.commands().forEach(each -> page.append(line(each)));
            page.append(".fi\n.RE\n");
        }
    }

    private static void appendArgument(ArgSpec argument, StringBuilder page) {
        appendItem(CommandHelp.label(argument), CommandHelp.meaning(argument), page);
    }

    private static void appendItem(String title, String text, StringBuilder page) {
        page.append(".TP\n.B ").append(line(title)).append(line(text));
    }

    private static String line(String text) {
        return escaped(text) + "\n";
    }

    /** Escapes text for roff, which treats a line that starts with a period or an apostrophe as a command. */
    private static String escaped(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replaceAll("(?m)^([.'])", "\\\\&$1");
    }
}

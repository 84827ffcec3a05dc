package org.steelworks.ops.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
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
        write(spec.root().commandLine());
        return 0;
    }

    private void write(CommandLine command) throws IOException {
        String name = command.getCommandSpec().qualifiedName("-");
        Files.writeString(folder.resolve(name + ".1"), page(command), StandardCharsets.UTF_8);
        for (CommandLine sub : command.getSubcommands().values()) {
            if (!sub.getCommandSpec().usageMessage().hidden()) {
                write(sub);
            }
        }
    }

    /** Renders one page with the man(7) macros. */
    static String page(CommandLine command) {
        CommandSpec commandSpec = command.getCommandSpec();
        StringBuilder page = new StringBuilder();
        String name = commandSpec.qualifiedName("-");
        page.append(".TH \"").append(escaped(name.toUpperCase(Locale.ROOT))).append("\" 1 \"\" \"Steelworks\"\n");
        String[] description = commandSpec.usageMessage().description();
        page.append(".SH NAME\n").append(escaped(name));
        page.append(" \\- ")
                .append(description.length == 0 ? "" : line(description[0]))
                .append('\n');
        page.append(".SH SYNOPSIS\n.nf\n");
        page.append(escaped(plain(command.getHelp().synopsis(0)))).append("\n.fi\n");
        page.append(".SH DESCRIPTION\n");
        for (String paragraph : description) {
            page.append(".PP\n").append(line(paragraph)).append('\n');
        }
        options(command, page);
        appendCommands(command, page);
        String[] footer = commandSpec.usageMessage().footer();
        if (footer.length > 0) {
            page.append(".SH NOTES\n");
            for (String paragraph : footer) {
                page.append(paragraph.isBlank() ? ".PP" : line(paragraph)).append('\n');
            }
        }
        return page.toString();
    }

    private static void options(CommandLine command, StringBuilder page) {
        CommandSpec commandSpec = command.getCommandSpec();
        List<PositionalParamSpec> parameters = commandSpec.positionalParameters().stream()
                .filter(p -> !p.hidden())
                .toList();
        List<OptionSpec> options =
                commandSpec.options().stream().filter(o -> !o.hidden()).toList();
        if (parameters.isEmpty() && options.isEmpty()) {
            return;
        }
        page.append(".SH OPTIONS\n");
        parameters.forEach(parameter -> appendOption(parameter.paramLabel(), parameter, page));
        for (OptionSpec option : options) {
            String label = option.arity().max() == 0 ? "" : " " + option.paramLabel();
            appendOption(String.join(", ", option.names()) + label, option, page);
        }
    }

    private static void appendOption(String title, ArgSpec argument, StringBuilder page) {
        page.append(".TP\n.B ").append(escaped(title)).append('\n');
        page.append(escaped(plain(Ansi.OFF.string(String.join(" ", argument.description())))))
                .append('\n');
    }

    private static void appendCommands(CommandLine command, StringBuilder page) {
        List<CommandLine> shown = command.getSubcommands().values().stream()
                .filter(sub -> !sub.getCommandSpec().usageMessage().hidden())
                .toList();
        if (shown.isEmpty()) {
            return;
        }
        page.append(".SH COMMANDS\n");
        for (CommandLine sub : shown) {
            String[] description = sub.getCommandSpec().usageMessage().description();
            page.append(".TP\n.B ")
                    .append(escaped(sub.getCommandSpec().qualifiedName("-")))
                    .append("(1)\n");
            page.append(description.length == 0 ? "" : line(description[0])).append('\n');
        }
    }

    private static String line(String text) {
        return escaped(plain(Ansi.OFF.string(text)));
    }

    private static String plain(String text) {
        return text.strip();
    }

    /** Escapes text for roff, which treats a line that starts with a period or an apostrophe as a command. */
    static String escaped(String text) {
        return text.replace("\\", "\\e").replace("-", "\\-").replaceAll("(?m)^([.'])", "\\\\&$1");
    }
}

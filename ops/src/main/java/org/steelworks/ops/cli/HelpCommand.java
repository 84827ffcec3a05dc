package org.steelworks.ops.cli;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.type.NearestName;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel help}: the help of one command, or the list of all commands. */
@Command(name = "help", description = "Describe a command, or list all commands.", mixinStandardHelpOptions = true)
final class HelpCommand implements Runnable {
    /** The launcher runs these itself. */
    private static final List<String> LAUNCHER_COMMANDS = List.of("test", "dist");

    @Spec
    private CommandSpec spec;

    @Parameters(paramLabel = "COMMAND", description = "A command, and optionally its subcommand.")
    private List<String> names = List.of();

    @Option(names = "--all", description = "List every command, with the exit codes.")
    private boolean all;

    @Override
    public void run() {
        CommandLine command = spec.root().commandLine();
        if (names.size() == 1 && LAUNCHER_COMMANDS.contains(names.get(0))) {
            command.getOut().println("The launcher runs this command: see steel " + names.get(0) + " --help.");
            return;
        }
        for (String name : names) {
            CommandLine parent = command;
            command = parent.getSubcommands().get(name);
            if (command == null) {
                throw new ParameterException(parent, unknownCommand(parent, name));
            }
        }
        if (all && names.isEmpty()) {
            command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, CommandGroups::renderAll);
            command.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_FOOTER, help -> help.footer());
        }
        command.usage(spec.commandLine().getOut());
    }

    /** Says that {@code parent} has no such subcommand, and names the nearest one if it is near. */
    static String unknownCommand(CommandLine parent, String name) {
        String prefix = parent.getCommandSpec().qualifiedName() + " ";
        List<String> known = new ArrayList<>(parent.getSubcommands().keySet());
        if (parent.getParent() == null) {
            known.addAll(LAUNCHER_COMMANDS);
        }
        return "there is no command '" + prefix + name + "'"
                + NearestName.of(name, known)
                        .or(() -> known.stream()
                                .filter(command -> command.startsWith(name))
                                .findFirst())
                        .map(nearest -> ". Did you mean '" + prefix + nearest + "'?")
                        .orElse("");
    }
}

package org.steelworks.ops.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/**
 * The content of one command's help, from its annotations and its {@link HelpEntry}. The terminal, the manual pages and
 * the reference page each lay it out.
 */
final class CommandHelp {
    private static final Map<String, HelpEntry> ENTRIES = HelpEntry.readAll();

    private final CommandSpec command;
    private final HelpEntry entry;

    /** The options under one heading. */
    record Section(String heading, Origin origin, List<OptionSpec> options) {}

    enum Origin {
        OWN_GROUP,
        SHARED_GROUP,
        NO_GROUP
    }

    CommandHelp(CommandSpec command) {
        this.command = command;
        this.entry = ENTRIES.getOrDefault(entryName(command), HelpEntry.NONE);
    }

    /** The command's name without that of the program. */
    static String entryName(CommandSpec command) {
        return command.qualifiedName().substring(command.root().name().length()).strip();
    }

    static List<HelpEntry.Group> sharedGroups() {
        return Objects.requireNonNull(ENTRIES.get(HelpEntry.SHARED)).groups();
    }

    String name() {
        return command.qualifiedName();
    }

    /** One line with the parameters and the required options. */
    String synopsis() {
        if (entry.usage().isEmpty() && !subcommands().isEmpty()) {
            return name() + " COMMAND";
        }
        return name() + entry.usage().map(usage -> " " + usage).orElseGet(this::requiredArguments) + " [OPTIONS]";
    }

    private String requiredArguments() {
        StringBuilder text = new StringBuilder();
        for (PositionalParamSpec parameter : parameters()) {
            text.append(parameter.arity().min() == 0 ? " [" + label(parameter) + "]" : " " + label(parameter));
        }
        for (OptionSpec option : command.options()) {
            if (option.required() && option.group() == null) {
                text.append(' ').append(label(option));
            }
        }
        for (ArgGroupSpec group : command.argGroups()) {
            text.append(' ').append(group.synopsis());
        }
        return text.toString();
    }

    /** The first paragraph of the description. */
    String summary() {
        return text(command.usageMessage().description()).lines().findFirst().orElse("");
    }

    /** The rest of the description, and the footer. Indented lines are preformatted. */
    String notes() {
        String rest = text(command.usageMessage().description()).lines().skip(1).collect(Collectors.joining("\n"));
        return (rest + "\n" + text(command.usageMessage().footer()))
                .replaceFirst("^\n+", "")
                .stripTrailing();
    }

    List<HelpEntry.Example> examples() {
        return entry.examples();
    }

    List<PositionalParamSpec> parameters() {
        return command.positionalParameters().stream()
                .filter(parameter -> !parameter.hidden())
                .toList();
    }

    /** Every visible option once: the own groups, then the options without a group, then the shared groups. */
    List<Section> sections() {
        List<OptionSpec> remaining = new ArrayList<>(command.options());
        remaining.removeIf(OptionSpec::hidden);
        List<Section> sections = new ArrayList<>();
        for (HelpEntry.Group group : entry.groups()) {
            sections.add(new Section(group.heading(), Origin.OWN_GROUP, take(group, remaining)));
        }
        for (HelpEntry.Group group : sharedGroups()) {
            if (command.optionsMap().keySet().containsAll(group.optionNames())) {
                sections.add(new Section(group.heading(), Origin.SHARED_GROUP, take(group, remaining)));
            }
        }
        sections.add(entry.groups().size(), new Section("Options", Origin.NO_GROUP, remaining));
        sections.removeIf(section -> section.options().isEmpty());
        return sections;
    }

    private List<OptionSpec> take(HelpEntry.Group group, List<OptionSpec> remaining) {
        List<OptionSpec> taken = new ArrayList<>();
        for (String name : group.optionNames()) {
            OptionSpec option = command.optionsMap().get(name);
            if (remaining.remove(option)) {
                taken.add(option);
            }
        }
        return taken;
    }

    List<CommandHelp> subcommands() {
        return command.subcommands().values().stream()
                .distinct()
                .map(CommandLine::getCommandSpec)
                .filter(subcommand -> !subcommand.usageMessage().hidden())
                .map(CommandHelp::new)
                .toList();
    }

    CommandSpec spec() {
        return command;
    }

    /** An argument as it is typed, such as {@code --data FILE...} or {@code --tasks TASK,...}. */
    static String label(ArgSpec argument) {
        if (!(argument instanceof OptionSpec option)) {
            return argument.paramLabel() + (argument.isMultiValue() ? "..." : "");
        }
        String names = String.join(", ", option.names());
        if (option.arity().max() == 0) {
            return names;
        }
        String more = option.arity().max() > 1 ? "..." : option.splitRegex().isEmpty() ? "" : ",...";
        return names + " " + option.paramLabel() + more;
    }

    static String meaning(ArgSpec argument) {
        return text(argument.description());
    }

    /** Removes picocli's markup and format specifiers. */
    private static String text(String[] lines) {
        return Ansi.OFF.string(String.join("\n", lines)).replace("%n", "\n").replace("%%", "%");
    }
}

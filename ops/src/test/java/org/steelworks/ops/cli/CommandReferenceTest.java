package org.steelworks.ops.cli;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static org.steelworks.core.testkit.ReferencePage.code;
import static org.steelworks.core.testkit.ReferencePage.escape;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.ReferencePage;
import org.steelworks.ops.cli.CommandHelp.Origin;
import org.steelworks.ops.cli.CommandHelp.Section;
import picocli.CommandLine.Model.ArgSpec;

class CommandReferenceTest {
    /** The shared group that every command has, so that no command links to it. */
    private static final String GLOBAL = "Global options";

    private final ReferencePage page = new ReferencePage("Commands");
    private final CommandHelp steel = new CommandHelp(CliRun.parser().getCommandSpec());

    /** The rows of each shared group, by its heading. */
    private final Map<String, List<Row>> sharedRows = new LinkedHashMap<>();

    private record Row(String label, String meaning) {
        static Row of(ArgSpec argument) {
            return new Row(CommandHelp.label(argument), CommandHelp.meaning(argument));
        }
    }

    @Test
    void shouldDocumentEveryCommandAndOption() throws IOException {
        for (HelpEntry.Group group : CommandHelp.sharedGroups()) {
            sharedRows.put(
                    group.heading(),
                    group.optionNames().stream()
                            .map(name -> usualRow(group, name))
                            .toList());
        }

        page.paragraph("This page lists every command and option. `steel COMMAND --help` adds examples. See also the"
                + " [exit codes](errors.md#exit-codes). The launcher adds `steel dist`, which builds an archive that"
                + " needs only Java, and [`steel test`](../../CONTRIBUTING.md#build-and-test).");
        page.paragraph(steel.subcommands().stream()
                .map(command -> command.spec().name())
                .map(name -> "[" + name + "](#steel-" + name + ")")
                .collect(joining(", ")));
        page.heading(2, "Shared options");
        page.paragraph(
                "Every command takes the " + link(GLOBAL) + ". A command links to the other groups that it takes."
                        + " If its own table has one of their options, that row applies.");
        sharedRows.forEach((heading, rows) -> {
            page.heading(3, heading);
            table(rows);
        });
        steel.subcommands().forEach(command -> describe(command, 2));
        page.assertMatchesFile("commands.md");
    }

    /** Returns the description that most commands give to an option of a shared group. */
    private Row usualRow(HelpEntry.Group group, String name) {
        Map<Row, Long> counts = CommandHelpTest.descendants(steel)
                .flatMap(command -> command.sections().stream())
                .filter(section -> section.origin() == Origin.SHARED_GROUP
                        && section.heading().equals(group.heading()))
                .flatMap(section -> section.options().stream())
                .filter(option -> option.longestName().equals(name))
                .collect(groupingBy(Row::of, LinkedHashMap::new, counting()));
        return Collections.max(counts.entrySet(), Map.Entry.comparingByValue()).getKey();
    }

    private void describe(CommandHelp command, int level) {
        page.heading(level, command.name());
        page.paragraph(escape(command.summary()));
        page.block(command.synopsis());
        List<Row> rows = new ArrayList<>();
        List<String> links = new ArrayList<>();
        command.parameters().forEach(parameter -> rows.add(Row.of(parameter)));
        for (Section section : command.sections()) {
            boolean shared = section.origin() == Origin.SHARED_GROUP;
            List<Row> stated = shared ? sharedRows.getOrDefault(section.heading(), List.of()) : List.of();
            section.options().stream()
                    .map(Row::of)
                    .filter(row -> !stated.contains(row))
                    .forEach(rows::add);
            if (shared && !section.heading().equals(GLOBAL)) {
                links.add(link(section.heading()));
            }
        }
        table(rows);
        if (!links.isEmpty()) {
            page.paragraph("Shared options: " + String.join(", ", links) + ".");
        }
        if (!command.notes().isEmpty()) {
            page.block(command.notes());
        }
        command.subcommands().forEach(subcommand -> describe(subcommand, level + 1));
    }

    private void table(List<Row> rows) {
        if (!rows.isEmpty()) {
            page.table("Argument", "Meaning");
            rows.forEach(row -> page.row(code(row.label()), escape(row.meaning())));
        }
    }

    private static String link(String heading) {
        String text = heading.toLowerCase(Locale.ROOT);
        return "[" + text + "](#" + text.replace(' ', '-') + ")";
    }
}

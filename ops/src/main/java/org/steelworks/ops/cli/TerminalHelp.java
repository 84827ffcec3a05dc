package org.steelworks.ops.cli;

import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.ArgSpec;

/** Lays out a {@link CommandHelp} for a terminal. Lines break only at spaces, so that no option or path is split. */
final class TerminalHelp {
    /** Longer lines are hard to read, even if the terminal has room for them. */
    private static final int MAX_WIDTH = 120;

    /** The column at which the meaning of an option or a subcommand starts. */
    private static final int MEANING_COLUMN = 24;

    /** An option with its value, or one word of a shell command. */
    private static final Pattern SHELL_UNIT = Pattern.compile("(?:--\\S+ (?!-))?(?:\"[^\"]*\"|\\S)+");

    /** A note's indentation and, in a row of two columns, its first column. Further lines start below its end. */
    private static final Pattern NOTE_PREFIX = Pattern.compile(" *(?:\\S+ {2,})?");

    private final StringBuilder text = new StringBuilder();
    private final int width;
    private final Ansi ansi;

    private TerminalHelp(int width, Ansi ansi) {
        this.width = Math.min(width, MAX_WIDTH);
        this.ansi = ansi;
    }

    /** Replaces picocli's layout in a command and its subcommands. No other class is loaded until help is printed. */
    static final class Renderer implements IHelpSectionRenderer {
        private static final String KEY = "all";

        void installIn(CommandLine command) {
            command.setHelpSectionKeys(List.of(KEY)).setHelpSectionMap(Map.of(KEY, this));
        }

        @Override
        public String render(Help help) {
            int width = help.commandSpec().usageMessage().width();
            return layOut(new CommandHelp(help.commandSpec()), width, help.ansi());
        }
    }

    static String layOut(CommandHelp help, int width, Ansi ansi) {
        return new TerminalHelp(width, ansi).page(help);
    }

    private String page(CommandHelp help) {
        wrap("Usage: ", help.synopsis());
        text.append('\n');
        wrap("", help.summary());
        if (!help.examples().isEmpty()) {
            heading("Examples");
            help.examples().forEach(this::example);
        }
        if (!help.subcommands().isEmpty()) {
            heading("Commands");
            help.subcommands().forEach(command -> row(command.spec().name(), command.summary()));
        }
        arguments("Arguments", help.parameters());
        help.sections().forEach(section -> arguments(section.heading(), section.options()));
        if (!help.notes().isEmpty()) {
            heading("Notes");
            help.notes().lines().forEach(this::note);
        }
        return text.toString();
    }

    private void heading(String title) {
        text.append('\n').append(ansi.string("@|bold " + title + "|@")).append('\n');
    }

    private void example(HelpEntry.Example example) {
        fill("  # ", "  # ", words(example.purpose()), "");
        for (String command : example.commands()) {
            List<String> units = SHELL_UNIT
                    .matcher(command)
                    .results()
                    .map(MatchResult::group)
                    .toList();
            fill("  ", "      ", units, " \\");
        }
    }

    private void arguments(String title, List<? extends ArgSpec> arguments) {
        if (!arguments.isEmpty()) {
            heading(title);
            arguments.forEach(argument -> row(CommandHelp.label(argument), CommandHelp.meaning(argument)));
        }
    }

    private void row(String label, String meaning) {
        String start = "  " + label;
        if (start.length() + 2 > MEANING_COLUMN) {
            text.append(start).append('\n');
            start = "";
        }
        wrap(start + " ".repeat(MEANING_COLUMN - start.length()), meaning);
    }

    private void note(String line) {
        Matcher matcher = NOTE_PREFIX.matcher(line);
        String prefix = matcher.lookingAt() ? matcher.group() : "";
        wrap(line.isBlank() ? "" : "  " + prefix, line.substring(prefix.length()));
    }

    private void wrap(String prefix, String paragraph) {
        fill(prefix, " ".repeat(prefix.length()), words(paragraph), "");
    }

    private static List<String> words(String paragraph) {
        return List.of(paragraph.split("\\s", -1));
    }

    /** Fills lines with words. Each line but the last ends with {@code continuation}. */
    private void fill(String firstPrefix, String laterPrefix, List<String> words, String continuation) {
        StringBuilder line = new StringBuilder(firstPrefix).append(words.get(0));
        for (int i = 1; i < words.size(); i++) {
            String word = words.get(i);
            int room = i == words.size() - 1 ? width : width - continuation.length();
            if (line.length() + 1 + word.length() > room) {
                text.append(line).append(continuation).append('\n');
                line = new StringBuilder(laterPrefix).append(word);
            } else {
                line.append(' ').append(word);
            }
        }
        text.append(line).append('\n');
    }
}

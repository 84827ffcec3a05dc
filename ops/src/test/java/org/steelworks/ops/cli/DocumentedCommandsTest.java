package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.io.Disk;
import picocli.CommandLine;
import picocli.CommandLine.MissingParameterException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/**
 * Tests that the {@code steel} commands quoted in the documentation and in the program's messages parse. No command is
 * run.
 */
class DocumentedCommandsTest {
    private static final Path HOME = Path.of("..").toAbsolutePath().normalize();
    private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```(\\w*)\n(.*?)^ *```");
    private static final Pattern SHELL_COMMAND = Pattern.compile("(?m)(?:^ *|\\./|&& )steel +([^#|;&<>\n]+)");
    private static final Pattern INLINE_COMMAND = Pattern.compile("`(?:\\./)?steel\\s+([^`…\\[|]+)");
    private static final Pattern WORD = Pattern.compile("(?:[^\\s'\"]|'[^']*'|\"[^\"]*\")+");

    /** In a message, a command ends at the first word that is neither an option nor a placeholder. */
    private static final Pattern HINT = Pattern.compile(
            "(?<![\\w-])steel ([a-z-]+)( [a-z][a-z-]+)?((?: (?:--[a-z][a-z0-9-]*|[A-Z]+\\b|\\{\\d}|\\d\\w*))*)");

    private static final Set<String> LAUNCHER_COMMANDS = Set.of("test", "dist", "COMMAND");

    private final CommandLine steel = parser();

    private static CommandLine parser() {
        CommandLine line = new CommandLine(CommandSpec.create().name("steel").mixinStandardHelpOptions(true));
        Subcommands.addTo(line);
        return line.setCaseInsensitiveEnumValuesAllowed(true);
    }

    @Test
    void shouldParseEveryCommandOfTheManual() throws IOException {
        List<String> problems = new ArrayList<>();
        int commands = 0;
        for (Path page : files("(docs/.*|[^/]*)\\.md")) {
            String text = Files.readString(page);
            for (MatchResult block : CODE_BLOCK.matcher(text).results().toList()) {
                if (block.group(1).equals("sh")) {
                    for (MatchResult command : SHELL_COMMAND
                            .matcher(block.group(2).replace("\\\n", " "))
                            .results()
                            .toList()) {
                        commands++;
                        parseError(command.group(1).replaceAll(" \\[(--[^]]*)]", " $1"), true)
                                .ifPresent(error -> problems.add(page + ": " + error));
                    }
                }
            }
            INLINE_COMMAND
                    .matcher(CODE_BLOCK.matcher(text).replaceAll(""))
                    .results()
                    .forEach(command ->
                            parseError(command.group(1), false).ifPresent(error -> problems.add(page + ": " + error)));
        }

        assertThat(commands).isGreaterThan(100);
        assertThat(problems).isEmpty();
    }

    @Test
    void shouldParseEveryCommandInAMessage() throws IOException {
        List<String> problems = new ArrayList<>();
        int commands = 0;
        for (Path file : files("[\\w/-]*/src/main/.*\\.(java|properties)")) {
            // joins concatenated literals, with a placeholder for each expression between them
            String text = Files.readString(file)
                    .replaceAll("\"\\s*\\+\\s*\"", "")
                    .replaceAll("\"\\s*\\+[^\";]*\\+\\s*\"", "N");
            for (MatchResult hint : HINT.matcher(text).results().toList()) {
                CommandLine command = steel.getSubcommands().get(hint.group(1));
                String next = Objects.toString(hint.group(2), "");
                boolean isCommand = command == null
                        ? next.isEmpty() && hint.group(3).contains("--")
                        : next.isEmpty() || command.getSubcommands().containsKey(next.strip());
                if (isCommand) {
                    commands++;
                    parseError(hint.group(1) + next + hint.group(3), false)
                            .ifPresent(error -> problems.add(file + ": " + error));
                }
            }
        }

        assertThat(commands).isGreaterThan(100);
        assertThat(problems).isEmpty();
    }

    @Test
    void shouldFindWrongCommandsButAcceptPlaceholders() {
        assertThat(parseError("scale ID N", true)).isEmpty();
        assertThat(parseError("chat --model run", true)).isEmpty();
        assertThat(parseError("chat run --modle x", false)).isPresent();
        assertThat(parseError("trian recipe.yaml", false)).isPresent();
        assertThat(parseError("export", false)).isEmpty();
        assertThat(parseError("export", true)).isPresent();
    }

    /** Returns the parser's error. A command that is not {@code complete} may omit required arguments. */
    private Optional<String> parseError(String command, boolean complete) {
        String[] words = WORD.matcher(command)
                .results()
                .map(word -> word.group().replaceAll("['\"]", "").replaceAll("^([A-Z]|STEP|\\{\\d})$", "1"))
                .toArray(String[]::new);
        try {
            if (words.length > 0 && !LAUNCHER_COMMANDS.contains(words[0])) {
                steel.parseArgs(words);
            }
            return Optional.empty();
        } catch (ParameterException e) {
            boolean omitted =
                    (e instanceof MissingParameterException || e.getMessage().startsWith("Missing"))
                            && e.getCommandLine().getUnmatchedArguments().isEmpty();
            return omitted && !complete ? Optional.empty() : Optional.of("steel " + command + ": " + e.getMessage());
        }
    }

    private static List<Path> files(String pattern) throws IOException {
        List<Path> files = new ArrayList<>();
        for (Path top : Disk.list(
                HOME,
                path -> Files.isRegularFile(path) || path.endsWith("docs") || Files.exists(path.resolve("pom.xml")))) {
            try (Stream<Path> all = Files.walk(top)) {
                all.filter(file -> HOME.relativize(file).toString().matches(pattern))
                        .forEach(files::add);
            }
        }
        return files;
    }
}

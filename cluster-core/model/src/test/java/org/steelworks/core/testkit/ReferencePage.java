package org.steelworks.core.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A page of docs/reference that a test builds from the code. {@code -Dsteel.docs.write=true} rewrites the page instead
 * of failing when it is out of date.
 */
public final class ReferencePage {
    /** The first line of every generated page. */
    public static final String GENERATED_MARKER =
            "<!-- Generated from the code. CONTRIBUTING.md says how to update this page. -->";

    /** The maximum line length outside tables. */
    public static final int WIDTH = 120;

    private final StringBuilder text = new StringBuilder(GENERATED_MARKER).append('\n');

    public ReferencePage(String title) {
        heading(1, title);
    }

    public void heading(int level, String title) {
        text.append('\n').append("#".repeat(level)).append(' ').append(title).append('\n');
    }

    public void paragraph(String markdown) {
        text.append('\n').append(wrap(markdown));
    }

    /** Adds a fenced code block. */
    public void block(String lines) {
        text.append("\n```text\n");
        lines.lines().forEach(line -> text.append(wrap(line)));
        text.append("```\n");
    }

    /** Starts a table. */
    public void table(String... columns) {
        text.append('\n');
        row(columns);
        text.append("|---".repeat(columns.length)).append("|\n");
    }

    /** Adds a row of Markdown cells. */
    public void row(String... cells) {
        for (String cell : cells) {
            text.append("| ")
                    .append(cell.replace("|", "\\|").replace('\n', ' '))
                    .append(' ');
        }
        text.append("|\n");
    }

    /** Escapes plain text for Markdown. */
    public static String escape(String plain) {
        return plain.strip().replaceAll("[\\\\*<$]", "\\\\$0");
    }

    public static String code(Object value) {
        return "`" + value + "`";
    }

    /** Asserts that the named file in docs/reference matches this page. */
    public void assertMatchesFile(String name) throws IOException {
        Path file = Path.of(System.getProperty("steel.home"), "docs/reference", name);
        if (Boolean.getBoolean("steel.docs.write")) {
            Files.writeString(file, text);
        }
        assertThat(file)
                .usingCharset(StandardCharsets.UTF_8)
                .as("docs/reference/%s is out of date; run this test with -Dsteel.docs.write=true", name)
                .hasContent(text.toString());
    }

    private static String wrap(String line) {
        StringBuilder lines = new StringBuilder();
        String rest = line.stripTrailing();
        while (rest.length() > WIDTH && rest.lastIndexOf(' ', WIDTH) > 0) {
            int end = rest.lastIndexOf(' ', WIDTH);
            lines.append(rest, 0, end).append('\n');
            rest = rest.substring(end + 1);
        }
        return lines.append(rest).append('\n').toString();
    }
}

package org.steelworks.ops.docs;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.testkit.ReferencePage;

/**
 * A Markdown file of the repository.
 *
 * @param name its path from the repository's root
 */
record Page(String name, List<Line> lines) {
    static final Path REPO_ROOT = Path.of("..").toAbsolutePath().normalize();

    /**
     * One line of the file.
     *
     * @param fenced whether the line belongs to a fenced code block
     */
    record Line(int number, String text, boolean fenced) {
        /** Returns the line with inline code masked, or an empty string inside a code block. */
        String prose() {
            return fenced ? "" : text.replaceAll("`[^`]*`", "`code`");
        }
    }

    static Page read(Path file) throws IOException {
        List<Line> lines = new ArrayList<>();
        boolean fenced = false;
        for (String text : Files.readAllLines(file)) {
            boolean fence = text.strip().startsWith("```");
            lines.add(new Line(lines.size() + 1, text, fenced || fence));
            fenced ^= fence;
        }
        return new Page(REPO_ROOT.relativize(file).toString(), lines);
    }

    /** All pages, except in build output and in folders that a user's commands created in the repository. */
    static List<Page> all() throws IOException {
        List<Page> pages = new ArrayList<>();
        try (Stream<Path> top = Files.list(REPO_ROOT)) {
            for (Path root : top.filter(Page::isSource).sorted().toList()) {
                try (Stream<Path> files = Files.walk(root)) {
                    for (Path file : files.filter(Page::isPage).sorted().toList()) {
                        pages.add(read(file));
                    }
                }
            }
        }
        return pages;
    }

    private static boolean isSource(Path top) {
        return Files.isRegularFile(top)
                || Files.exists(top.resolve("pom.xml"))
                || Set.of("docs", "tools", "bench", ".ci")
                        .contains(top.getFileName().toString());
    }

    private static boolean isPage(Path file) {
        String name = REPO_ROOT.relativize(file).toString();
        return name.endsWith(".md") && !name.contains("/target/");
    }

    boolean isGenerated() {
        return !lines.isEmpty() && lines.get(0).text().equals(ReferencePage.GENERATED_MARKER);
    }

    /** The anchors that GitHub gives the headings. */
    Set<String> anchors() {
        Set<String> anchors = new HashSet<>();
        for (Line line : lines) {
            if (!line.fenced() && line.text().matches("#+ .*")) {
                String anchor = line.text()
                        .replaceFirst("#+ ", "")
                        .toLowerCase(Locale.ROOT)
                        .replaceAll("[^\\p{L}\\p{N} _-]", "")
                        .replace(' ', '-');
                String unique = anchor;
                for (int repeat = 1; !anchors.add(unique); repeat++) {
                    unique = anchor + "-" + repeat;
                }
            }
        }
        return anchors;
    }

    String locationPrefix(Line line) {
        return name + ":" + line.number() + ": ";
    }
}

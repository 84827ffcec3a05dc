package org.steelworks.ops.docs;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.testkit.MavenModules;

/**
 * Tests that the source layout diagram in {@code architecture.md} lists exactly the packages of each module, including
 * the subpackages of each ops layer.
 */
class LayoutDiagramTest {
    private static final String SOURCES = "src/main/java/org/steelworks/";

    /**
     * Matches one diagram entry: a module with its root package, or a layer inside it, followed by a description and
     * optionally a colon and subpackages.
     */
    private static final Pattern ENTRY =
            Pattern.compile("(?m)^(?:(\\S+/) +| +[├└]─ )(\\w+) [^:\\n]*(?::(.*(?:\\n +\\w.*)*))?");

    @Test
    void shouldShowExactlyThePackagesThatExist() throws IOException {
        assertThat(documentedPackages()).containsExactlyInAnyOrderElementsOf(actualPackages());
    }

    private static List<String> documentedPackages() throws IOException {
        String page = Files.readString(Page.REPO_ROOT.resolve("docs/internals/architecture.md"));
        String diagram = page.substring(page.indexOf("## Source layout")).split("```", 3)[1];
        List<String> folders = new ArrayList<>();
        String module = "";
        for (MatchResult entry : ENTRY.matcher(diagram).results().toList()) {
            String folder = module + "/" + entry.group(2);
            if (entry.group(1) != null) {
                module = entry.group(1) + SOURCES + entry.group(2);
                folder = module;
            }
            folders.add(folder);
            if (entry.group(3) != null) {
                for (String name : entry.group(3).strip().split("\\s+", -1)) {
                    folders.add(folder + "/" + name);
                }
            }
        }
        return folders;
    }

    private static List<String> actualPackages() throws IOException {
        List<String> folders = new ArrayList<>();
        for (String module : MavenModules.all()) {
            Path root = Page.REPO_ROOT.resolve(module).resolve(SOURCES);
            int depth = module.startsWith("ops") ? 3 : 2;
            try (Stream<Path> files = Files.walk(root)) {
                // Derived from the files, because Git leaves empty folders in place.
                files.filter(Files::isRegularFile)
                        .map(file -> root.relativize(file.getParent()))
                        .flatMap(folder -> Stream.iterate(folder, path -> path != null, Path::getParent))
                        .filter(folder -> folder.getNameCount() <= depth)
                        .distinct()
                        .forEach(folder -> folders.add(module + "/" + SOURCES + folder));
            }
        }
        return folders;
    }
}

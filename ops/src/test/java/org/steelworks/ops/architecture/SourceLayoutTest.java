package org.steelworks.ops.architecture;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.ops.testkit.MavenModules;

/** Checks that packages stay small, that each has a description, and that NullAway checks the newer ones. */
class SourceLayoutTest {
    private static final int MAX_FILES = 45;

    private final List<Path> sources = new ArrayList<>();

    @BeforeEach
    void findSources() throws IOException {
        for (String module : MavenModules.all()) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                List<Path> found =
                        files.filter(file -> file.toString().endsWith(".java")).toList();
                assertThat(found).as(module).isNotEmpty();
                sources.addAll(found);
            }
        }
    }

    @Test
    void shouldHaveNoLargePackage() {
        assertThat(filesPerPackage().entrySet())
                .as("packages with more than %d files", MAX_FILES)
                .filteredOn(folder -> folder.getValue() > MAX_FILES)
                .isEmpty();
    }

    @Test
    void shouldDescribeEveryPackage() {
        assertThat(filesPerPackage().keySet())
                .as("packages without package-info.java")
                .filteredOn(folder -> !Files.exists(folder.resolve("package-info.java")))
                .isEmpty();
    }

    @Test
    void shouldMarkEveryNewPackageForNullAway() throws IOException {
        Pattern declaration = Pattern.compile("(?m)^package (.*);");
        List<String> unmarked = new ArrayList<>();
        for (Path file : sources) {
            if (file.endsWith("package-info.java")) {
                String text = Files.readString(file);
                if (text.lines().noneMatch("@NullMarked"::equals)) {
                    declaration.matcher(text).results().forEach(name -> unmarked.add(name.group(1)));
                }
            }
        }
        List<String> older = Files.readAllLines(Path.of("../.ci/null-exclusions")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        assertThat(unmarked)
                .filteredOn(name -> !older.contains(name))
                .as("new packages without @NullMarked in package-info.java")
                .isEmpty();
        assertThat(older)
                .filteredOn(name -> !unmarked.contains(name))
                .as("packages in .ci/null-exclusions that are gone or marked")
                .isEmpty();
    }

    /** Maven would pass a source folder that is missing from the list, or that does not exist. */
    @Test
    void shouldGiveErrorProneTheSourcesOfEveryModule() throws IOException {
        String pom = Files.readString(Path.of("pom.xml"));

        for (String module : MavenModules.all()) {
            assertThat(pom)
                    .contains(
                            "<root>${steel.root}/" + module + "/src/main/java</root>",
                            "<root>${steel.root}/" + module + "/src/test/java</root>");
        }
    }

    @Test
    void shouldNotCompareArithmeticVersionsDirectly() throws IOException {
        Pattern comparison = Pattern.compile("([=!]=|equals\\(|compareTo\\()\\s*Arithmetic\\.(V|NEWEST)"
                + "|Arithmetic\\.[A-Z]\\w+\\s*([=!]=|\\.equals|\\.compareTo)|switch \\(.*arithmetic");
        for (Path file : sources) {
            String text = Files.readString(file);
            assertThat(text.contains("rithmetic") && comparison.matcher(text).find())
                    .as("%s compares versions of Arithmetic", file)
                    .isFalse();
        }
    }

    @Test
    void shouldAskQuestionsInsteadOfComparingFineTuningKinds() throws IOException {
        String kind = "RunKind\\.(SFT|DPO|GRPO)\\b";
        assertThat(filesWith(
                        "([=!]=|equals\\()\\s*" + kind + "|" + kind + "\\s*([=!]=|\\.equals)|import static .*" + kind))
                .as("files that compare a kind instead of asking RunKind or RunTraits")
                .isEmpty();
    }

    /** The formatter gives the labels of one switch the same indentation, and its closing brace a smaller one. */
    @Test
    void shouldLetTheCompilerFindEveryDecisionAboutAKind() throws IOException {
        String label = "case [\\w, ]*\\b(PRETRAIN|SFT|DPO|GRPO|EVAL|PIPELINE|ADAMW|MUON)\\b";
        assertThat(filesWith("\\n( +)" + label + ".*+(?:\\n+\\1(?!default\\b).*+)*+\\n+\\1default\\b"))
                .as("files with a default branch in a switch over RunKind or OptimizerName")
                .isEmpty();
        assertThat(filesWith("instanceof (ObjectiveSpec\\.)?(Sft|Dpo|Grpo)\\b"))
                .as("files that test an objective's class instead of calling match")
                .isEmpty();
        assertThat(filesWith("objective(\\(\\))?\\s*[=!]=\\s*null"))
                .as("files that test the objective for null instead of asking RunKind")
                .containsExactly("RunKind.java");
    }

    @Test
    void shouldNotSelectTheOptimizerByItsSettings() throws IOException {
        // The stored settings have no name, so TrainSpec derives it.
        assertThat(filesWith("\\bmuon(\\(\\))?\\s*[=!]=\\s*null"))
                .as("files that test Muon's settings instead of asking OptimizerName")
                .containsExactly("TrainSpec.java");
    }

    private List<String> filesWith(String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        List<String> names = new ArrayList<>();
        for (Path file : sources) {
            if (pattern.matcher(Files.readString(file)).find()) {
                names.add(file.getFileName().toString());
            }
        }
        return names;
    }

    private Map<Path, Long> filesPerPackage() {
        return sources.stream().collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));
    }
}

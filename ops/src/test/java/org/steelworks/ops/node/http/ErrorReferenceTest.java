package org.steelworks.ops.node.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.testkit.ReferencePage.code;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.testkit.ReferencePage;
import org.steelworks.ops.cli.console.CommandFailure;

class ErrorReferenceTest {
    private static final Pattern CODE = Pattern.compile("STEEL-[0-9]{4}");

    private final ReferencePage page = new ReferencePage("Error codes");
    private final List<String> documentedCodes = new ArrayList<>();

    @Test
    void shouldDocumentEveryCode() throws IOException {
        page.paragraph("Each error message also states the specific cause and what to do. See also"
                + " [troubleshooting](../guides/troubleshooting.md).");
        page.heading(2, "Recipes");
        page.table("Code", "Meaning");
        for (RecipeProblem.Code code : RecipeProblem.Code.values()) {
            documentedCodes.add(code.number());
            page.row(code(code.number()), meaning(code));
        }
        problems(
                "Job scheduler",
                Stream.of(JobAnswer.Cause.values()).map(cause -> Problem.of(new JobAnswer.Refused(cause, "", ""))));
        problems("HTTP API", Stream.of(ErrorCode.values()).map(code -> code.problem("", "")));
        addExitCodeTable();

        assertThat(documentedCodes).doesNotHaveDuplicates().containsAll(codesInSources());
        page.assertMatchesFile("errors.md");
    }

    private void problems(String title, Stream<Problem> problems) {
        page.heading(2, title);
        page.table("Code", "HTTP status", "Meaning");
        for (Problem problem : problems.toList()) {
            documentedCodes.add(problem.code());
            page.row(code(problem.code()), Integer.toString(problem.status()), problem.title());
        }
    }

    private void addExitCodeTable() {
        page.heading(2, "Exit codes");
        page.table("Code", "Meaning");
        page.row("0", "Success");
        page.row(Integer.toString(CommandFailure.FAILED), "The command failed");
        page.row(Integer.toString(CommandFailure.USAGE), "Invalid arguments or recipe");
        page.row(
                Integer.toString(CommandFailure.UNREACHABLE),
                "The cluster, or the server of `steel check`, is unreachable");
        page.row(Integer.toString(CommandFailure.NOT_FOUND), "Not found");
        page.row(Integer.toString(CommandFailure.UNAUTHORISED), "Not authorized");
        page.row("130, 143", "Interrupted by Ctrl-C or SIGTERM");
    }

    private static String meaning(RecipeProblem.Code code) {
        return switch (code) {
            case UNREADABLE -> "A file cannot be read";
            case SYNTAX -> "A file has a syntax error";
            case UNKNOWN_KEY -> "A key is unknown";
            case WRONG_VALUE -> "A value has the wrong type or is out of range";
            case MISSING_KEY -> "A required key is missing";
            case NOT_SUPPORTED -> "A setting is not supported";
            case CONTRADICTION -> "Two settings contradict each other";
        };
    }

    /** Finds codes that belong to none of the enums above. */
    private static Set<String> codesInSources() throws IOException {
        Set<String> codes = new TreeSet<>();
        for (String module :
                List.of("cluster-core/model", "cluster-core", "ops/run", "ops/node", "ops/serve", "ops/lab", "ops")) {
            try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    CODE.matcher(Files.readString(file)).results().forEach(match -> codes.add(match.group()));
                }
            }
        }
        return codes;
    }
}

package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.node.dashboard.FakeEvalResults;

class EvalCompareCommandTest {
    @TempDir
    private Path folder;

    private Path first;
    private Path second;

    @BeforeEach
    void prepare() throws IOException {
        first = folder.resolve("first");
        second = folder.resolve("second");
        FakeEvalResults.write(first.resolve("one"), "one", 0, "++--", "+-");
        FakeEvalResults.write(second.resolve("two"), "two", 5, "+---", "++");
    }

    @Test
    void shouldPrintCountsAsTextAndJson() throws IOException {
        CliRun text = CliRun.of("eval", "compare", first, second);
        CliRun json = CliRun.of("eval", "compare", "--json", first, second);

        assertThat(text.exitCode()).as(text.err()).isZero();
        assertThat(text.out())
                .containsPattern("exam_arts +0\\.5000 +0\\.2500 +4 +1 +1 +0 +2 +1\\.0000")
                .contains("in another way: num_fewshot 0 / 5");
        JsonNode task = new ObjectMapper().readTree(json.out()).path("tasks").path("exam");
        assertThat(task.path("questions").asInt()).isEqualTo(6);
        assertThat(task.path("only_first_right").asInt()).isEqualTo(1);
        assertThat(task.path("only_second_right").asInt()).isEqualTo(1);
        assertThat(task.path("asked_alike").asBoolean(true)).isFalse();
        assertThat(task.path("differences").path(0).path("second").asText()).isEqualTo("5");
    }

    @Test
    void shouldWriteASelfContainedPageWithEscapedQuestions() throws IOException {
        Path file = folder.resolve("page.html");

        CliRun run = CliRun.of("eval", "compare", first, second, "--html", file);

        assertThat(run.err()).contains("page: " + file);
        String page = Files.readString(file);
        assertThat(page)
                .contains("第 1 题：&lt;script&gt;alert(1)&lt;/script&gt; &amp; “水”")
                .doesNotContain("<script", "src=", "href=", "url(", "@import");
        // question 1 of arts and question 1 of law differ
        assertThat(page.indexOf("Only the second right</span>")).isLessThan(page.indexOf("Both right</span>"));
        assertThat(page.split("<li class=\"panel\">")).hasSize(7);
    }

    @Test
    void shouldReportMissingAmbiguousOrCorruptResults() throws IOException {
        assertThat(CliRun.of("eval", "compare", first).exitCode()).isEqualTo(2);
        assertThat(CliRun.of("eval", "compare", first, folder.resolve("nowhere"))
                        .exitCode())
                .isEqualTo(4);
        CliRun same = CliRun.of("eval", "compare", first, first.resolve("one"));
        assertThat(same.exitCode()).isEqualTo(2);
        assertThat(same.err()).contains("name two evaluations");
        FakeEvalResults.write(second.resolve("three"), "three", 0, "+", "+");
        CliRun several = CliRun.of("eval", "compare", first, second);
        assertThat(several.exitCode()).isEqualTo(1);
        assertThat(several.err()).contains("holds the results of 2 models");
        Files.writeString(first.resolve("one/results_2027.json"), "{\"results\": ");
        CliRun damaged = CliRun.of("eval", "compare", first, second.resolve("two"));
        assertThat(damaged.exitCode()).isEqualTo(1);
        assertThat(damaged.err()).contains("results_2027.json").contains("the file is damaged");
    }
}

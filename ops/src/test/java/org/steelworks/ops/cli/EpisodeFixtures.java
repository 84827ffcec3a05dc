package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.steelworks.ops.run.episode.LoopbackEnvironment;
import org.steelworks.ops.run.episode.ScriptedGame;
import org.steelworks.ops.serve.ScriptedModel;

/** A model that always calls one tool, and an environment in which that succeeds for even tasks. */
public final class EpisodeFixtures {
    public static final ObjectMapper JSON = new ObjectMapper();

    private static final String TEMPLATE = "{% if tools %}{{ tools | tojson }}{% endif %}"
            + "{% for m in messages %}{{ m.role }}:{{ m.content or '' }}{% for c in m.tool_calls or [] %}"
            + "<tool_call>\n{\"name\": \"{{ c.function.name }}\", \"arguments\": {{ c.function.arguments | tojson }}}\n</tool_call>"
            + "{% endfor %}<|im_end|>{% endfor %}{% if add_generation_prompt %}assistant:{% endif %}";

    private EpisodeFixtures() {}

    /** Writes a model whose every turn calls {@code lookup} for Ada. */
    public static Path caller(Path folder) throws IOException {
        return caller(folder, "Ada");
    }

    private static Path caller(Path folder, String name) throws IOException {
        return ScriptedModel.write(
                folder,
                TEMPLATE,
                Set.of(),
                List.of(
                        "<tool_call>",
                        "\n{\"name\": \"lookup\", \"arguments\": {\"name\": \"" + name + "\"}}\n",
                        "</tool_call>"));
    }

    /** Writes a model whose every turn is "Fine!!". */
    public static Path talker(Path folder) throws IOException {
        return ScriptedModel.write(folder, TEMPLATE, Set.of(), List.of("Fine", "!!"));
    }

    /** Begins with "Task N.", where N is the reset's {@code task} or else its seed. The second call ends the episode. */
    public static LoopbackEnvironment twoLookups() {
        return new LoopbackEnvironment(ScriptedGame.TOOL_SCHEMA, () -> new ScriptedGame() {
            private int task;
            private int calls;

            @Override
            public String reset(JsonNode arguments) {
                task = arguments.path("task").asInt(arguments.path("seed").asInt());
                return ScriptedGame.observation("Task " + task + ".", null, false);
            }

            @Override
            public String step(JsonNode action) {
                if (!action.has("tool_name")) {
                    return new ScriptedGame.Tools(() -> 0).step(action);
                }
                return ++calls == 1
                        ? ScriptedGame.toolResult("ask again", null, false)
                        : ScriptedGame.toolResult("the end", task % 2 == 0 ? 1.0 : 0.0, true);
            }
        });
    }

    /** Samples the tasks with two callers, because SFT refuses data with only one answer. Returns both files of successes. */
    public static List<Path> sampleSuccesses(Path folder, Path tasks, String url) throws IOException {
        List<Path> files = new ArrayList<>();
        for (String name : List.of("Ada", "Ben")) {
            Path out = folder.resolve(name + "-episodes");
            succeeded(CliRun.of(
                    "sample",
                    caller(folder.resolve(name), name),
                    "--prompts",
                    tasks,
                    "--out",
                    out,
                    "--environment",
                    url,
                    "--completions=2"));
            files.add(out.resolve("right.jsonl"));
        }
        return files;
    }

    /** Writes the rows of the tasks from 0 to {@code count} - 1. */
    public static Path tasks(Path file, int count) throws IOException {
        return Files.write(
                file,
                IntStream.range(0, count)
                        .mapToObj(task -> "{\"reset\": {\"task\": " + task + "}, \"answer\": " + task + "}")
                        .toList());
    }

    public static List<JsonNode> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .<JsonNode>map(ScriptedGame::json)
                .toList();
    }

    /** Returns the command's result, after asserting that it succeeded. */
    public static CliRun succeeded(CliRun run) {
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }
}

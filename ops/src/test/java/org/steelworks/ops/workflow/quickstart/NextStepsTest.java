package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class NextStepsTest {
    private static final Path HOME = Path.of("/src/steelworks");

    private static List<String> lines(Path workingDir, Path dir) {
        return new NextSteps(HOME, workingDir, dir, 3).lines("请问歌手属于哪一类？", "苹果是", 3407, "");
    }

    @Test
    void shouldUseRelativePathsInTheCheckout() {
        assertThat(lines(HOME, HOME.resolve("quickstart")))
                .contains(
                        "  ./steel generate --model quickstart/model --prompt '苹果是' --max-new-tokens 60",
                        "Chat with the model (请问歌手属于哪一类？), or generate text:",
                        "  ./steel chat quickstart/model",
                        "  ./steel serve quickstart/model     # in a browser",
                        "  ./steel quickstart --workers 1 --kills 0 --dir quickstart-calm",
                        "  ./steel checkpoint verify quickstart/run",
                        "  ./steel quickstart --in quickstart/clean/stories.jsonl --minutes 5",
                        "  ./steel up --workers 3 --dir quickstart/cluster");
    }

    @Test
    void shouldUseAbsolutePathsElsewhereSoThatTheyWorkInEveryFolder() {
        assertThat(lines(Path.of("/home/a"), Path.of("/home/a/q")))
                .contains(
                        "  /src/steelworks/steel checkpoint verify /home/a/q/run",
                        "  /src/steelworks/steel quickstart --in /home/a/q/clean/stories.jsonl --minutes 5");
        assertThat(lines(HOME, Path.of("/tmp/q"))).contains("  ./steel checkpoint verify /tmp/q/run");
    }

    @Test
    void shouldQuotePathsForTheShell() {
        assertThat(lines(HOME, HOME.resolve("my 'first' run")))
                .contains("  ./steel checkpoint verify 'my '\\''first'\\'' run/run'");
    }

    @Test
    void shouldQuoteThePromptAsOneShellArgument() {
        List<String> steps =
                new NextSteps(HOME, HOME, HOME.resolve("my-model"), 2).afterOwnText("it's a test", "what's that?");

        assertThat(steps)
                .contains("  ./steel generate --model my-model/model --prompt 'it'\\''s a test' --max-new-tokens 200"
                        + " --temperature 0.8")
                .contains("Chat with the model (what's that?):", "  ./steel chat my-model/model");
        assertThat(new NextSteps(HOME, HOME, HOME.resolve("my-model"), 2).afterOwnText("it", ""))
                .noneMatch(line -> line.contains("steel chat"));
    }
}

package org.steelworks.eval.task;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.eval.task.answer.CodeAnswer;

class CodeProblemTest {
    private static final String PROMPT =
            "import math\n\n\ndef grow(n: int) -> int :  \n    \"\"\" Grows n.\n      >>> grow(1)\n    2\n    \"\"\"\n";

    /** The expected prompt is the one that Steel-LLM's script builds for this problem. */
    @Test
    void shouldPutSignatureAndDocstringBeforeTheProgram() {
        CodeProblem problem = new CodeProblem("t/0", PROMPT, "grow", "    return n + 1\n", "def check(f): pass");

        assertThat(problem.question(problem.text()))
                .isEqualTo("Write a Python function `grow(n: int) -> int ` to solve the following problem:\n"
                        + "Grows n.\n>>> grow(1)\n2\n\n" + PROMPT);
        assertThat(problem.program(problem.solution()))
                .isEqualTo(PROMPT + "    return n + 1\n\ndef check(f): pass\ncheck(grow)");
    }

    @Test
    void shouldRejectAProblemWithoutSignatureOrDocstring() {
        for (List<String> promptAndEntryPoint : List.of(
                List.of("def shrink(n):\n    \"\"\"x\"\"\"\n", "grow"),
                List.of("def grow(n):\n    # x\n", "grow"),
                List.of(PROMPT, "grow.*"))) {
            assertThatThrownBy(() ->
                            new CodeProblem("t/0", promptAndEntryPoint.get(0), promptAndEntryPoint.get(1), "x", "y"))
                    .hasMessageContaining("t/0: the prompt needs a line  def " + promptAndEntryPoint.get(1));
        }
    }

    /** Compares with the code that Steel-LLM extracts from randomly assembled synthetic answers. */
    @Test
    void shouldExtractTheSameCodeAsSteelLlm() throws IOException {
        ObjectMapper json = new ObjectMapper();
        int cases = 0;
        try (InputStream in = getClass().getResourceAsStream("/answer/code.jsonl")) {
            for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .toList()) {
                JsonNode testCase = json.readTree(line);
                assertThat(CodeAnswer.of(testCase.path("response").asText(), "grow")
                                .answer())
                        .as(line)
                        .isEqualTo(testCase.path("code").asText());
                cases++;
            }
        }
        assertThat(cases).isEqualTo(200);
    }
}

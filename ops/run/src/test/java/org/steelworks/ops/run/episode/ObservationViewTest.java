package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.ops.run.episode.ScriptedGame.json;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ObservationViewTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {"metadata": "secret"}                             | ``          | ``
                    {"metadata": "secret", "n": 1, "hint": "cold"}     | ``          | {"n":1,"hint":"cold"}
                    {"game": "Guess", "messages": [{"say": "higher"}]} | ``          | {"game":"Guess","messages":[{"say":"higher"}]}
                    {"question": "Why?", "score": null}                | ``          | Why?
                    {"board": [1, 2], "reward": 1, "done": false}      | ``          | {"board":[1,2]}
                    {"board": [1, 2], "hint": "cold"}                  | board       | [1,2]
                    {"board": null, "hint": "cold"}                    | board       | ``
                    {"a": 1, "b": {"c": 2, "d": 3}, "e": 4}            | b.c, a      | {"b.c":2,"a":1}
                    {"metadata": {"q": "Why?", "key": 1}}              | metadata.q  | Why?
                    {"step": 0, "metadata": {"q": "Why?", "key": 1}}   | metadata.q  | {"step":0,"q":"Why?"}
                    {"problem": "1+1", "reference_solution": "2"}      | ``          | 1+1
                    {"problem": "1+1", "answer": "2"}                  | all         | 1+1
                    {"problem": "1+1", "answer": "2"}                  | all,answer  | {"problem":"1+1","answer":"2"}
                    {"answer_to_defend": "B"}                          | ``          | B
                    {"hint": "<b>\\ud800</b>"}                         | ``          | <b>?</b>
                    """)
    void shouldChooseWhatTheModelSees(String observation, String fields, String text) {
        assertThat(new ObservationView(fields).first(json(observation))).isEqualTo(text);
    }

    @Test
    void shouldNameAHiddenSolutionAndShowAnAnswerThatReplies() {
        ObservationView proof = new ObservationView("");
        proof.first(json("{\"problem\": \"1+1\", \"reference_solution\": \"2\", \"correct_answer\": null}"));
        ObservationView oracle = new ObservationView("");
        oracle.first(json("{\"answer\": \"\"}"));

        assertThat(proof.hiddenSolutions()).containsExactly("reference_solution");
        assertThat(oracle.next(json("{\"answer\": \"yes\"}"))).isEqualTo("yes");
    }

    @Test
    void shouldShowLaterFeedbackBesideAChosenFieldOfTheMetadata() {
        ObservationView view = new ObservationView("metadata.q");
        view.first(json("{\"metadata\": {\"q\": \"Why?\"}}"));

        assertThat(view.next(json("{\"text\": \"Wrong.\", \"metadata\": {\"key\": 1}}")))
                .isEqualTo("Wrong.");
        assertThatThrownBy(() -> new ObservationView("metadata.task").first(json("{\"metadata\": {\"q\": 1}}")))
                .hasMessageEndingWith("to one of metadata.q");
    }

    @Test
    void shouldShowOnlyTheNewPartOfAGrowingHistory() {
        String rules = "Rules. ".repeat(20);
        ObservationView view = new ObservationView("");
        view.first(json("{\"log\": [\"" + rules + "\"], \"word\": \"ca\"}"));

        assertThat(view.next(json("{\"log\": [\"" + rules + "Higher.\"], \"word\": \"cat\"}")))
                .isEqualTo("{\"log\":[\"…Higher.\"],\"word\":\"cat\"}");
        assertThat(view.next(json("{\"log\": [\"" + rules + "Higher.Lower.\"]}")))
                .isEqualTo("{\"log\":[\"…Lower.\"]}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
                    {"question": "What did it earn?", "company": "acme", "step": 0} | false | metadata.question
                    {"customer": "I want my money back", "id": "a-17"}              | true  | metadata.customer
                    {"case": {"customer": "我想要退款"}}                              | true  | metadata.case.customer
                    {"customer": "I want my money back"}                            | false | ``
                    {"status": "ready", "message": "Echo environment ready!"}       | true  | ``
                    {"solution": "Add both sides up"}                               | true  | ``
                    """)
    void shouldFindTasksInTheMetadata(String metadata, boolean isBlank, String paths) {
        ObjectNode observation = json("{\"metadata\": " + metadata + "}");

        assertThat(String.join(
                        ",",
                        new ObservationView("")
                                .possibleTasks(observation, isBlank)
                                .keySet()))
                .isEqualTo(paths);
        assertThat(new ObservationView("all").possibleTasks(observation, isBlank))
                .isEmpty();
    }

    @Test
    void shouldRefuseAHugeObservationUnlessSmallFieldsAreChosen() {
        ObjectNode wide = json("{}");
        IntStream.range(0, 10_000).forEach(i -> wide.put("f" + i, i));
        ObjectNode large = json("{\"hint\": \"cold\"}").put("screen", "x".repeat(10 << 20));

        assertThatThrownBy(() -> new ObservationView("").next(wide)).hasMessageContaining("of 10000 fields");
        assertThatThrownBy(() -> new ObservationView("").next(large))
                .hasMessageContainingAll("characters, and the limit is 4194304", "grpo.environment.observation");
        assertThat(new ObservationView("hint").next(large)).isEqualTo("cold");
        assertThat(new ObservationView("f7").next(wide)).isEqualTo("7");
    }
}

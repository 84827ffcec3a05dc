package org.steelworks.ops.run.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.Group;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.task.reward.ExampleReward;
import org.steelworks.ops.run.episode.EpisodeJudge;
import org.steelworks.ops.testkit.TinyModel;

/** Tests the lines that a reward program gets. JSON is written with single quotes here. */
class RewardInputTest {
    private static final String TURNS = "{'role':'system','content':'s'},{'role':'user','content':'u'},"
            + "{'role':'assistant','content':'b'},{'role':'user','content':'q'}";
    private static final String COMPLETION = "{'role':'assistant','content':'a'}";

    @TempDir
    Path dir;

    private static JsonNode json(String text) throws IOException {
        return JSON.readTree(text.replace('\'', '"'));
    }

    private static ObjectiveSpec.Grpo settings(List<String> command, FeedbackSpec feedback) {
        return new ObjectiveSpec.Grpo(
                        2, 16, 16, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "", command, false, false)
                .withFeedback(feedback);
    }

    private CompletionScorer scorer(FeedbackSpec feedback, String reply) {
        String script = "while read -r line; do printf '%s\\n' \"$line\" >> '" + dir.resolve("lines") + "'; " + reply
                + "; done";
        return new CompletionScorer(settings(List.of("sh", "-c", script), feedback), TinyModel.tokenizer());
    }

    /** Returns a row as a run stores it. */
    private String stored(String row) throws IOException {
        Path file = Files.writeString(dir.resolve("rows.jsonl"), json(row) + "\n");
        return SamplePrompts.read(file, Map.of(), settings(List.of("judge"), FeedbackSpec.PLAIN))
                .rows()
                .get(0)
                .rewardInputs();
    }

    private static Answer answer(String text) {
        return new Answer(text.chars().toArray(), false);
    }

    private String line(FeedbackSpec feedback, String row, String completion) throws IOException {
        try (CompletionScorer scorer = scorer(feedback, "echo 1")) {
            scorer.score(new int[] {'q'}, stored(row), List.of(answer(completion)), () -> {});
        }
        List<String> lines = Files.readAllLines(dir.resolve("lines"));
        return lines.get(lines.size() - 1);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'prompt': [TURNS]}",
                "{'system': 's', 'history': [['u', 'b']], 'prompt': 'q', 'answer': 1}",
                "{'system': 's', 'history': [['u', 'b']], 'instruction': 'q', 'output': 'reference'}",
                "{'system': 's', 'conversations': [{'from': 'human', 'value': 'u'}, {'from': 'gpt', 'value': 'b'}, {'from': 'human', 'value': 'q'}]}"
            })
    void shouldSendTheWholeConversation(String row) throws IOException {
        JsonNode line = JSON.readTree(line(FeedbackSpec.PLAIN, row.replace("TURNS", TURNS), "a"));

        assertThat(line.get("messages")).isEqualTo(json("[" + TURNS + "," + COMPLETION + "]"));
    }

    @Test
    void shouldKeepTheColumnsOfARow() throws IOException {
        String messages = "[" + TURNS + ",{'role':'assistant','content':'reference'}]";
        JsonNode line = JSON.readTree(
                line(FeedbackSpec.PLAIN, "{'id': 7, 'steelworks_id': 8, 'messages': " + messages + "}", "a"));

        assertThat(line.get("id").asInt()).isEqualTo(7);
        assertThat(line.get("row_steelworks_id").asInt()).isEqualTo(8);
        assertThat(line.get("messages")).isEqualTo(json(messages));
        assertThat(line.get("steelworks_conversation")).isEqualTo(json("[" + TURNS + "," + COMPLETION + "]"));
    }

    @Test
    void shouldDeriveTheIdFromTheLineAlone() throws IOException {
        List<String> ids = new ArrayList<>();
        for (String completion : List.of("a", "a", "b")) {
            ids.add(JSON.readTree(line(FeedbackSpec.PLAIN, "{'prompt': 'q'}", completion))
                    .get("steelworks_id")
                    .textValue());
        }

        assertThat(ids.get(0)).isEqualTo(ids.get(1)).isNotEqualTo(ids.get(2));
    }

    @Test
    void shouldSendTheReleasedLineToAnEarlierRunUnlessAForkRecordsItsRewards() throws IOException {
        String row = "{'prompt': 'q', 'answer': 1}";

        assertThat(line(FeedbackSpec.PLAIN.ofEarlierRun(), row, "a"))
                .isEqualTo("{\"prompt\":\"q\",\"answer\":1,\"completion\":\"a\",\"cut_off\":true}");
        assertThat(line(new FeedbackSpec(true, 1, List.of(), null).ofEarlierRun(), row, "a"))
                .contains("steelworks_id");
    }

    @Test
    void shouldScoreAllGroupsWithCopiesAndWeights() throws IOException {
        FeedbackSpec feedback = new FeedbackSpec(true, 2, List.of(new FeedbackSpec.Weight("n", 0.5)), null);
        String reply = "n=${line#*'\"completion\":\"'}; echo \"{\\\"n\\\": ${n%%'\"'*}}\"";
        int[] prompt = {'q'};
        String row = stored("{'prompt': 'q'}");
        try (CompletionScorer scorer = scorer(feedback, reply)) {
            assertThat(scorer.text(row, answer("4"))).isEqualTo("4");
            assertThat(dir.resolve("lines")).doesNotExist();

            assertThat(scorer.scoreAll(
                            List.of(
                                    new Group(prompt, row, List.of(answer("4"), answer("0"))),
                                    new Group(prompt, row, List.of(answer("6")))),
                            () -> {}))
                    .containsExactly(
                            List.of(
                                    new ScoredAnswer("4", 2, Verdict.RIGHT, List.of(4.0)),
                                    new ScoredAnswer("0", 0, Verdict.CUT_OFF, List.of(0.0))),
                            List.of(new ScoredAnswer("6", 3, Verdict.RIGHT, List.of(6.0))));
        }
    }

    @Test
    void shouldWeightNamedRewardsInAnEvaluation() throws IOException {
        List<String> command = List.of("sh", "-c", "read -r line; echo '{\"n\": 4}'");
        try (ExampleReward half = EvalRewards.program(
                        command, List.of(new FeedbackSpec.Weight("n", 0.5)), "digest", warning -> {});
                ExampleReward plain = EvalRewards.program(command, "digest", warning -> {})) {
            assertThat(half.score((ObjectNode) json("{'prompt': 'q'}"), new ExampleReward.Response("a", "a", false)))
                    .isEqualTo(2);
            assertThat(plain.identity()).isEqualTo("digest").isNotEqualTo(half.identity());
        }
    }

    @Test
    void shouldSendTheMessagesOfAnEpisode() throws IOException {
        ArrayNode messages = (ArrayNode) json("[" + TURNS + "," + COMPLETION + "]");
        String row = json("{'messages': ['own'], 'answer': [1], 'steelworks_episode': {}}")
                .toString();
        try (CompletionScorer scorer = scorer(FeedbackSpec.PLAIN, "echo 2")) {
            assertThat(scorer.scoreEpisodes(
                            List.of(new EpisodeJudge.Finished(row, "q", "a", false, messages)), () -> {}))
                    .containsExactly(new ScoredAnswer("a", 2, Verdict.RIGHT));
        }

        ObjectNode line = (ObjectNode) JSON.readTree(dir.resolve("lines").toFile());
        assertThat(line.remove("steelworks_id").textValue()).isNotEmpty();
        assertThat(line.remove("messages")).isEqualTo(messages);
        assertThat(line)
                .isEqualTo(
                        json(
                                "{'row_messages': ['own'], 'answer': [1], 'prompt': 'q', 'completion': 'a', 'cut_off': false}"));
    }
}

package org.steelworks.eval.episode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.RewardFunction.Verdict;

/** The form of an episode in the files of evaluations, rejection sampling and fine-tuning reports. */
public final class EpisodeJson {
    public static final String REWARD = "reward";
    public static final String REWARDS = "rewards";
    public static final String IS_REWARDED = "rewarded";
    public static final String CUT_OFF = "cut_off";
    public static final String TURNS = "turns";
    public static final String TOOL_CALLS = "tool_calls";
    public static final String TOOL_ERRORS = "tool_errors";
    public static final String MESSAGES = "messages";
    public static final String TOOLS = "tools";
    private static final String PROMPT_MESSAGES = "prompt_messages";

    private EpisodeJson() {}

    /** @param rewardNames the names of the parts of its reward */
    public static ObjectNode of(Episode episode, List<String> rewardNames) {
        Episode.Dialogue dialogue = episode.dialogue();
        ObjectNode json = JsonNodeFactory.instance
                .objectNode()
                .put("completion", episode.score().text())
                .put("verdict", episode.score().verdict().key())
                .put(REWARD, episode.score().reward());
        for (int i = 0; i < episode.score().parts().size(); i++) {
            json.withObject("/" + REWARDS)
                    .put(rewardNames.get(i), episode.score().parts().get(i));
        }
        json.put(IS_REWARDED, dialogue.isRewarded())
                .put(CUT_OFF, episode.isCutOff())
                .put(TURNS, dialogue.turns())
                .put(TOOL_CALLS, dialogue.toolCalls())
                .put(TOOL_ERRORS, dialogue.toolErrors())
                .put(PROMPT_MESSAGES, dialogue.promptMessages())
                .set(MESSAGES, dialogue.messages());
        return dialogue.tools().isEmpty() ? json : json.set(TOOLS, dialogue.tools());
    }

    /** Whether the episode's reward is above 0. */
    public static boolean isSuccess(JsonNode episode) {
        return episode.path("verdict").asText().equals(Verdict.RIGHT.key());
    }

    /** The text of the last message before the model's first turn. */
    public static String prompt(JsonNode episode) {
        return episode.path(MESSAGES)
                .path(episode.path(PROMPT_MESSAGES).asInt() - 1)
                .path("content")
                .asText("");
    }

    /** The messages from the model's first turn on, each as its role and its text. */
    public static List<String> transcript(JsonNode episode) {
        List<String> lines = new ArrayList<>();
        JsonNode messages = episode.path(MESSAGES);
        for (int i = episode.path(PROMPT_MESSAGES).asInt(); i < messages.size(); i++) {
            StringBuilder text =
                    new StringBuilder(messages.get(i).path("content").asText(""));
            for (JsonNode call : messages.get(i).path(TOOL_CALLS)) {
                JsonNode arguments = call.path("function").path("arguments");
                text.append(" " + call.path("function").path("name").asText() + "("
                        + (arguments.isTextual() ? arguments.asText() : arguments) + ")");
            }
            lines.add(messages.get(i).path("role").asText() + ": "
                    + text.toString().strip());
        }
        return lines;
    }

    /** Returns the episode as an example for SFT. It ends with the model's last turn, because the rest teaches nothing. */
    public static ObjectNode toExample(JsonNode episode) {
        ObjectNode example = JsonNodeFactory.instance.objectNode();
        ArrayNode messages = example.putArray(MESSAGES);
        episode.path(MESSAGES).forEach(messages::add);
        while (!messages.isEmpty()
                && !messages.get(messages.size() - 1).path("role").asText().equals("assistant")) {
            messages.remove(messages.size() - 1);
        }
        return episode.has(TOOLS) ? example.set(TOOLS, episode.get(TOOLS)) : example;
    }
}

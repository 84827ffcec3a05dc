package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ArrayNode;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.EpisodePlayer.Task;
import org.steelworks.core.reward.Policy;
import org.steelworks.core.reward.ReplyRecord;
import org.steelworks.core.reward.RewardFailed;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.text.chat.ParsedAnswer;

/** Plays episodes whose tokens are characters. A turn ends with a full stop, and each capital letter in it is a call. */
class EpisodesTest {
    private static final String ROW = "{\"reset\": {\"level\": 2}}";

    private final World world = new World();
    private int turns = 4;
    private int newTokens = 40;
    private EnvironmentSpec.Total total = EnvironmentSpec.Total.SUM;
    private @Nullable EpisodeJudge judge;

    @Test
    void shouldTrainOnlyTheModelsTurnsAndEndAtAnAnswerWithoutACall() {
        List<Episode> group = play("A.|BE.|so.", "no.");

        assertThat(group).extracting(EpisodesTest::marked).containsExactly("A.(a)BE.(be)so.", "no.");
        assertThat(group).extracting(episode -> episode.score().text()).containsExactly("so.", "no.");
        assertThat(group).extracting(Episode::isCutOff).containsOnly(false);
        assertThat(group.get(0).sampledTokens()).isEqualTo(8);
        assertThat(group)
                .extracting(episode -> List.of(
                        episode.dialogue().turns(),
                        episode.dialogue().toolCalls(),
                        episode.dialogue().toolErrors()))
                .containsExactly(List.of(3, 3, 1), List.of(1, 0, 0));
        assertThat(group).extracting(episode -> episode.dialogue().isRewarded()).containsExactly(true, false);
        assertThat(world.starts)
                .extracting(start -> start.seed() + " " + start.reset())
                .containsExactly("7 {\"level\":2}", "7 {\"level\":2}");
    }

    @Test
    void shouldCombineTheRewardsOfTheActionsAndAddTheProgramsReward() {
        assertThat(play("A.|BE.|so.").get(0).score().reward()).isEqualTo(1 + 2);
        total = EnvironmentSpec.Total.LAST;
        assertThat(play("A.|BE.|so.").get(0).score().reward())
                .as("the error has no reward")
                .isEqualTo(2);
        judge = (episodes, onProgress) -> episodes.stream()
                .map(episode -> new ScoredAnswer("", -episode.messages().size(), Verdict.WRONG, List.of(0.5)))
                .toList();
        assertThat(play("A.|BE.|so.").get(0).score())
                .isEqualTo(new ScoredAnswer("so.", 2 - 6, Verdict.WRONG, List.of(0.5)));
    }

    @Test
    void shouldEndWhenTheEnvironmentIsDoneOrAtALimit() {
        turns = 2;
        newTokens = 9;
        List<Episode> group =
                play("D.|never.", "A.|B.|never.", "A.|too long.", "AAAA.|never.", "AAAx.|xx.", "Aunfinished.");

        assertThat(group)
                .extracting(EpisodesTest::marked)
                .containsExactly("D.", "A.(a)B.", "A.(a)too lo", "AAAA.", "AAAx.(aaa)x", "Aunfinish");
        assertThat(group).extracting(Episode::isCutOff).containsExactly(false, true, true, true, true, true);
        assertThat(group).extracting(episode -> episode.score().reward()).containsExactly(4.0, 3.0, 1.0, 4.0, 3.0, 0.0);
    }

    @Test
    void shouldGiveALostEpisodeTheLowestRewardOfItsGroup() {
        List<Episode> group = play("CX.|never.", "A.|so.", "B.|so.");

        assertThat(group).extracting(episode -> episode.score().reward()).containsExactly(1.0, 1.0, 2.0);
        assertThat(group.get(0).score().verdict()).isEqualTo(Verdict.WRONG);
    }

    @Test
    void shouldFailBeforeItRecordsAFailedReward() {
        assertThatThrownBy(() -> play("D.", "N."))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContaining("http://127.0.0.1:1 ended an episode with the reward null");
    }

    @Test
    void shouldRefuseATaskThatTheModelDoesNotSee() {
        world.possibleTasks = Map.of("metadata.question", "Why is that?");
        assertThatThrownBy(() -> play("no."))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContaining("grpo.environment.observation metadata.question");

        world.observation = "{\"Why is that?\"}";
        assertThat(play("no.")).hasSize(1);
    }

    @Test
    void shouldWarnUntilATaskBeginsDifferently() {
        Episodes episodes = episodes();
        IntFunction<Reason> warningAfter = seed -> {
            episodes.playLive(List.of(new Task(seed, ROW, 1)), policy(1, "no."), () -> {});
            return episodes.warning();
        };

        assertThat(IntStream.of(1, 2, 2, 3).mapToObj(warningAfter))
                .containsExactly(Reason.NONE, Reason.NONE, Reason.NONE, ReasonCode.TASKS_BEGIN_ALIKE.of());
        world.observation = "run";
        assertThat(warningAfter.apply(4)).isEqualTo(Reason.NONE);
    }

    @Test
    void shouldGiveAResultToTheCallsThatFollowTheEnd() {
        Episode episode = play("ADB.|never.").get(0);

        assertThat(episode.score().reward()).isEqualTo(1 + 4);
        assertThat(episode.dialogue().toolCalls()).isEqualTo(2);
        assertThat(episode.dialogue().messages().get(2).asText()).isEqualTo("ad" + RunningEpisode.NOT_SENT);
    }

    @Test
    void shouldSendEveryTurnOfAPlainTextGame() {
        world.hasTools = false;
        assertThat(play("A.|D.|never.")).extracting(EpisodesTest::marked).containsExactly("A.(a)D.");
    }

    @Test
    void shouldRecordOnlyTheStartOfAReplyThatCannotFit() {
        ReplyRecord.Played<List<List<Episode>>> played =
                episodes().playLive(List.of(new Task(7, ROW, 1)), policy(1, "H.|never."), () -> {});

        assertThat(played.entry())
                .hasSizeBetween(
                        newTokens * RunningEpisode.MAX_CHARS_PER_TOKEN,
                        2 * newTokens * RunningEpisode.MAX_CHARS_PER_TOKEN);
        assertThat(played.result().get(0).get(0).isCutOff()).isTrue();
    }

    @Test
    void shouldRefuseAPromptBeyondItsLimit() {
        world.observation = "x".repeat(20);
        assertThat(play("no.").get(0).prompt()).hasSize(20);
        world.observation += "x";
        assertThatThrownBy(() -> play("no."))
                .isInstanceOf(RewardFailed.class)
                .hasMessageContaining("21 tokens")
                .hasMessageContaining("grpo.prompt_tokens is 20");
    }

    @Test
    void shouldRepeatAnEntryWithoutTheWorldOnlyIfEveryTurnIsEqual() {
        judge = (episodes, onProgress) -> episodes.stream()
                .map(episode -> new ScoredAnswer("", Math.random(), Verdict.RIGHT, List.of(Math.random())))
                .toList();
        world.observation = "é\n\ud83d";
        List<Task> tasks = Collections.nCopies(5, new Task(7, ROW, 2));
        ReplyRecord.Played<List<List<Episode>>> played =
                episodes().playLive(tasks, policy(2, "R.|RR.|so.", "R.|D."), () -> {});
        assertThat(world.attempts).as("attempts of two, two and one task").isEqualTo(3);
        assertThat(played.entry()).matches("[ -~]+");
        judge = (episodes, onProgress) -> {
            throw new AssertionError("the program was asked");
        };

        assertThat(episodes()
                        .repeat(played.entry(), tasks, policy(2, "R.|RR.|so.", "R.|D."), () -> {})
                        .orElseThrow())
                .usingRecursiveComparison()
                .isEqualTo(played.result());
        assertThat(episodes().repeat(played.entry(), tasks, policy(2, "R.|RR.|no.", "R.|D."), () -> {}))
                .isEmpty();
        assertThat(episodes().repeat(played.entry(), tasks, policy(2, "R.|RR.|so.", "so."), () -> {}))
                .isEmpty();
        assertThat(world.attempts).isEqualTo(3);
    }

    private List<Episode> play(String... scripts) {
        return episodes()
                .playLive(List.of(new Task(7, ROW, scripts.length)), policy(1, scripts), () -> {})
                .result()
                .get(0);
    }

    private Episodes episodes() {
        ObjectiveSpec.Grpo settings = new ObjectiveSpec.Grpo(
                        2, 20, newTokens, 1, 1, 0.2, 0, 0, true, ObjectiveSpec.Mean.TOKEN, "", List.of(), false, false)
                .withFeedback(new FeedbackSpec(
                        true, 1, List.of(), new EnvironmentSpec("http://127.0.0.1:1", turns, "", total)));
        return new Episodes(settings, world, new CharacterFormat(), (row, turn) -> text(turn.ids()), judge);
    }

    /** Returns the completion with its replies in parentheses. */
    private static String marked(Episode episode) {
        return IntStream.of(episode.completion())
                .mapToObj(token -> (MarkedToken.isTarget(token) ? "%c" : "(%c)").formatted(MarkedToken.id(token)))
                .collect(Collectors.joining())
                .replace(")(", "");
    }

    private static String text(int[] ids) {
        return new String(ids, 0, ids.length);
    }

    /** @param scripts the turns of each episode of a group, separated by bars */
    private static Policy policy(int maxTasks, String... scripts) {
        return new Policy() {
            @Override
            public int maxTasks() {
                return maxTasks;
            }

            @Override
            public Attempt begin() {
                return new Attempt() {
                    private int round;

                    @Override
                    public List<Answer> generate(List<Request> requests) {
                        int turn = round++;
                        return requests.stream()
                                .map(request -> scripts[request.episode()]
                                        .split("\\|", -1)[turn]
                                        .chars()
                                        .limit(request.maxNewTokens())
                                        .toArray())
                                .map(ids -> new Answer(ids, ids[ids.length - 1] == '.'))
                                .toList();
                    }

                    @Override
                    public void close() {}
                };
            }
        };
    }

    private static final class CharacterFormat implements EpisodeFormat {
        @Override
        public Conversation open(String row, Environment.Opening opening) {
            ArrayNode messages = JSON.createArrayNode().add(opening.observation());
            return new Conversation() {
                @Override
                public int[] prompt() {
                    return opening.observation().chars().toArray();
                }

                @Override
                public ParsedAnswer addTurn(Answer turn) {
                    messages.add(text(turn.ids()));
                    return new ParsedAnswer(
                            "",
                            text(turn.ids()),
                            IntStream.of(turn.ids())
                                    .filter(Character::isUpperCase)
                                    .mapToObj(name -> new ParsedAnswer.Call("f", Character.toString(name)))
                                    .toList());
                }

                @Override
                public int[] addReplies(List<String> replies) {
                    String turn = messages.get(messages.size() - 1).asText();
                    assertThat(replies).hasSize((int)
                            turn.chars().filter(Character::isUpperCase).count());
                    messages.add(String.join("", replies));
                    return String.join("", replies).chars().toArray();
                }

                @Override
                public ArrayNode messages() {
                    return messages.deepCopy();
                }
            };
        }

        @Override
        public Reason warning() {
            return Reason.NONE;
        }
    }

    /** Replies with a letter in lower case, and its place in the alphabet as the reward. Some letters do more. */
    private static final class World implements Environment {
        boolean hasTools = true;
        String observation = "go";
        List<Start> starts = List.of();
        Map<String, String> possibleTasks = Map.of();
        int attempts;

        @Override
        public <T> T play(List<Start> given, Function<Sessions, T> attempt, Runnable onProgress) {
            starts = given;
            attempts++;
            ArrayNode tools = hasTools ? JSON.createArrayNode().add("f") : JSON.createArrayNode();
            return attempt.apply(new Sessions() {
                @Override
                public List<Opening> openings() {
                    return Collections.nCopies(given.size(), new Opening(observation, tools, possibleTasks));
                }

                @Override
                public List<List<Reply>> step(List<List<Action>> actions) {
                    return actions.stream().map(World::untilDone).toList();
                }
            });
        }

        private static List<Reply> untilDone(List<Action> actions) {
            List<Reply> replies = new ArrayList<>();
            for (Action action : actions) {
                if (replies.stream().noneMatch(Reply::isDone)) {
                    replies.add(reply(action.text().charAt(0)));
                }
            }
            return replies;
        }

        private static Reply reply(char letter) {
            return switch (letter) {
                case 'E' -> new Reply("e", null, false, true);
                case 'X' -> new Reply("x", null, true, true);
                case 'N' -> new Reply("n", null, true, false);
                case 'H' -> new Reply("h".repeat(1_000_000), null, false, false);
                case 'R' -> new Reply(Character.toString('0' + new Random().nextInt(10)), Math.random(), false, false);
                default ->
                    new Reply(
                            Character.toString(Character.toLowerCase(letter)),
                            letter - 'A' + 1.0,
                            letter == 'D',
                            false);
            };
        }

        @Override
        public Reason warning() {
            return Reason.NONE;
        }

        @Override
        public void close() {}
    }
}

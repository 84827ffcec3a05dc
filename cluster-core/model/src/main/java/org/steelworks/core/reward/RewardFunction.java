package org.steelworks.core.reward;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.steelworks.core.reason.Reason;

/**
 * Scores generated answers. Implementations must be deterministic, unless the run has a {@link ReplyRecord}. Not
 * thread-safe.
 */
public interface RewardFunction extends AutoCloseable {
    /** The outcome of checking an answer. Whether it was truncated is a separate fact: {@link Answer#hasStopToken}. */
    enum Verdict {
        RIGHT("right"),
        WRONG("wrong"),
        /** The reward rule found no answer in the text. */
        NO_ANSWER("no_answer"),
        /** Generation reached the token limit without an answer. */
        CUT_OFF("cut_off");

        private final String key;

        Verdict(String key) {
            this.key = key;
        }

        /** Returns the name used in files and metrics. */
        public String key() {
            return key;
        }
    }

    /**
     * A generated answer.
     *
     * @param ids the token IDs, including the stop token
     * @param hasStopToken whether the model generated a stop token
     */
    record Answer(int[] ids, boolean hasStopToken) {}

    /**
     * An answer's reward and verdict.
     *
     * @param text the decoded answer
     * @param parts the named rewards before weighting, in the order of the run's weights
     */
    record ScoredAnswer(String text, double reward, Verdict verdict, List<Double> parts) {
        public ScoredAnswer(String text, double reward, Verdict verdict) {
            this(text, reward, verdict, List.of());
        }
    }

    /**
     * A prompt and its answers.
     *
     * @param row the prompt's dataset row, as JSON
     */
    record Group(int[] prompt, String row, List<Answer> answers) {}

    /**
     * Scores all answers to one prompt.
     *
     * @param row the prompt's dataset row, as JSON
     * @param onProgress called periodically to signal progress
     * @return one result per answer, in order
     * @throws RewardFailed if the reward rule itself fails. A failure is never turned into a reward of 0
     */
    List<ScoredAnswer> score(int[] prompt, String row, List<Answer> answers, Runnable onProgress);

    /** Like {@link #score}, for all groups of a micro-batch. They may be scored concurrently. */
    default List<List<ScoredAnswer>> scoreAll(List<Group> groups, Runnable onProgress) {
        return groups.stream()
                .map(group -> score(group.prompt(), group.row(), group.answers(), onProgress))
                .toList();
    }

    /** Returns the text that {@link #score} gives an answer, without scoring it. */
    default String text(String row, Answer answer) {
        return "";
    }

    /** Returns the player of a run with an environment. It is closed with this object. */
    default Optional<EpisodePlayer> episodes() {
        return Optional.empty();
    }

    /** Sets who learns why scoring waits, and gets an empty reason when it continues. Thread-safe. */
    default void setWaitListener(Consumer<Reason> listener) {}

    /**
     * Called after the last answers of a job were scored, and before its result counts. Scoring may continue afterwards.
     *
     * @throws RewardFailed if a reward program prints a further number as it ends
     */
    default void finish(Runnable onProgress) {}

    /** Returns what the user must know about the scores so far, or an empty reason. */
    default Reason warning() {
        return Reason.NONE;
    }

    /** Returns the readable text of a prompt. */
    String prompt(int[] prompt, String row);

    /** Returns the stop token IDs. */
    Set<Integer> stopTokens();

    @Override
    void close();
}

package org.steelworks.core.reward;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reward.Episode.Dialogue;

/**
 * A prompt, the answers that the model generated for it in one step, and their rewards.
 *
 * @param sample the prompt's index in the run
 * @param reference the row's reference answer, or empty if it has none
 * @param rewardNames the names of the {@link Scored#parts}
 * @param warning see {@link RewardFunction#warning}
 */
public record AnsweredPrompt(
        long step,
        long sample,
        String prompt,
        String reference,
        List<String> rewardNames,
        List<Scored> answers,
        Reason warning) {
    /** The share of the characters that each kept message of a transcript gets at least. */
    private static final int CHARS_PER_MESSAGE = 128;

    private static final int MAX_WARNING_CHARS = 2000;

    /**
     * A scored answer or episode.
     *
     * @param text the answer, or the last turn of an episode
     * @param tokens the number of sampled tokens, including the stop token
     * @param advantage the advantage over the other answers, which is the training signal
     * @param cutOff whether a limit ended it
     * @param parts the named rewards before weighting
     */
    @RecordBuilder
    public record Scored(
            String text,
            int tokens,
            RewardFunction.Verdict verdict,
            double reward,
            double advantage,
            boolean cutOff,
            List<Double> parts,
            Transcript transcript)
            implements AnsweredPromptScoredBuilder.With {
        public Scored {
            parts = List.copyOf(parts);
        }

        private Scored truncatedTo(int characters) {
            Transcript kept = transcript.limitedTo(Math.max(1, characters / CHARS_PER_MESSAGE));
            int maxChars = fairLength(Stream.concat(Stream.of(text), kept.texts()), characters);
            return with().text(elideMiddle(text, maxChars))
                    .transcript(kept.withTexts(part -> elideMiddle(part, maxChars)))
                    .build();
        }
    }

    public AnsweredPrompt {
        rewardNames = List.copyOf(rewardNames);
        answers = List.copyOf(answers);
    }

    /**
     * Describes a group of episodes.
     *
     * @param prompt unused if the episodes have a {@link Dialogue}. The prompt is then the first episode's. An episode
     *     that began differently has its own first messages in its transcript
     * @param row the dataset row as JSON
     */
    public static AnsweredPrompt of(
            long step,
            long sample,
            String prompt,
            String row,
            List<Episode> episodes,
            double[] advantages,
            List<String> rewardNames,
            Reason warning) {
        Dialogue first = episodes.isEmpty() ? null : episodes.get(0).dialogue();
        List<Scored> answers = new ArrayList<>();
        for (int i = 0; i < episodes.size(); i++) {
            Episode episode = episodes.get(i);
            RewardFunction.ScoredAnswer score = episode.score();
            answers.add(new Scored(
                    score.text(),
                    episode.sampledTokens(),
                    score.verdict(),
                    score.reward(),
                    advantages[i],
                    episode.isCutOff(),
                    score.parts(),
                    first == null ? Transcript.NONE : transcript(episode.dialogue(), first)));
        }
        return new AnsweredPrompt(
                step, sample, first == null ? prompt : prompt(first), reference(row), rewardNames, answers, warning);
    }

    /** A single message is shown without its role. */
    private static String prompt(Dialogue dialogue) {
        List<Transcript.Message> opening = opening(dialogue);
        return opening.stream()
                .map(message -> opening.size() == 1
                        ? message.text()
                        : (message.role() + " " + message.tool()).strip() + ": " + message.text())
                .collect(Collectors.joining("\n\n"));
    }

    private static List<Transcript.Message> opening(Dialogue dialogue) {
        return Transcript.of(dialogue.messages(), 0, dialogue.promptMessages()).messages();
    }

    private static Transcript transcript(Dialogue dialogue, Dialogue first) {
        int from = opening(dialogue).equals(opening(first)) ? dialogue.promptMessages() : 0;
        return Transcript.of(dialogue.messages(), from, dialogue.messages().size());
    }

    private static String reference(String row) {
        try {
            return Transcript.text(JSON.readTree(row).path("answer"));
        } catch (JsonProcessingException e) {
            // The reward function reports such a row.
            return "";
        }
    }

    /**
     * Returns a copy with about {@code characters} of text at most. The middle of a long text is replaced by a count of
     * the omitted characters, and a long transcript counts its omitted messages.
     */
    public AnsweredPrompt truncatedTo(int characters) {
        int share = characters / (answers.size() + 1);
        int maxChars = fairLength(Stream.of(prompt, reference), share);
        return new AnsweredPrompt(
                step,
                sample,
                elideMiddle(prompt, maxChars),
                elideMiddle(reference, maxChars),
                rewardNames,
                answers.stream().map(answer -> answer.truncatedTo(share)).toList(),
                shortened(warning));
    }

    /** Returns the greatest length to which the long texts can be cut, so that all texts fit into the characters. */
    private static int fairLength(Stream<String> texts, int characters) {
        int[] lengths = texts.mapToInt(String::length).sorted().toArray();
        int remaining = characters;
        for (int i = 0; i < lengths.length; i++) {
            int share = remaining / (lengths.length - i);
            if (lengths[i] > share) {
                return share;
            }
            remaining -= lengths[i];
        }
        return characters;
    }

    /** A warning may quote an environment. */
    private static Reason shortened(Reason reason) {
        return new Reason(
                reason.code(),
                elideMiddle(reason.literal(), MAX_WARNING_CHARS),
                reason.arguments().stream().map(AnsweredPrompt::shortened).toList(),
                reason.details().stream().map(AnsweredPrompt::shortened).toList());
    }

    private static String elideMiddle(String text, int maxChars) {
        if (text.length() <= maxChars) {
            return text;
        }
        int head = codePointBoundary(text, maxChars / 2);
        int tail = codePointBoundary(text, text.length() - maxChars / 2);
        return text.substring(0, head) + " […" + (tail - head) + " characters…] " + text.substring(tail);
    }

    /** Moves an index forward if it would split a surrogate pair. */
    private static int codePointBoundary(String text, int index) {
        boolean splitsPair = index > 0 && index < text.length() && Character.isLowSurrogate(text.charAt(index));
        return splitsPair ? index + 1 : index;
    }
}

package org.steelworks.core.reward;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.Group;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;

/**
 * Plays a micro-batch of single answers for a {@link ReplyRecord}. An entry has the digest and the score of each answer,
 * and fits if the digests are equal.
 */
public record ScoreEntry(List<Group> groups, RewardFunction judge, Runnable onProgress)
        implements ReplyRecord.Player<List<List<ScoredAnswer>>> {
    /** The stored form of a score. */
    public record Score(double reward, Verdict verdict, List<Double> parts) {
        public static Score of(ScoredAnswer scored) {
            return new Score(scored.reward(), scored.verdict(), scored.parts());
        }

        public ScoredAnswer withText(String text) {
            return new ScoredAnswer(text, reward, verdict, parts);
        }
    }

    private record Stored(List<String> digests, List<Score> scores) {}

    /** Returns the digest of sampled IDs. */
    public static String digest(Answer answer) {
        ByteBuffer bytes = ByteBuffer.allocate(answer.ids().length * Integer.BYTES);
        bytes.asIntBuffer().put(answer.ids());
        return Digest128.of(bytes).hex();
    }

    /** Returns an entry as one line of ASCII, which keeps any text of a reply. */
    public static String write(Object entry) {
        try {
            return JSON.writer().with(JsonWriteFeature.ESCAPE_NON_ASCII).writeValueAsString(entry);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("an entry cannot be written", e);
        }
    }

    /** @throws RewardFailed if the entry has another form */
    public static <T> T read(String entry, Class<T> form) {
        try {
            return JSON.readValue(entry, form);
        } catch (JsonProcessingException e) {
            throw new RewardFailed("an entry in the run's folder replies cannot be read (" + e.getOriginalMessage()
                    + "): restore that folder from a backup, or use the release that wrote it");
        }
    }

    @Override
    public Optional<List<List<ScoredAnswer>>> repeat(String entry) {
        Stored stored = read(entry, Stored.class);
        if (!stored.digests.equals(digests())) {
            return Optional.empty();
        }
        Iterator<Score> scores = stored.scores.iterator();
        return Optional.of(groups.stream()
                .map(group -> group.answers().stream()
                        .map(answer -> scores.next().withText(judge.text(group.row(), answer)))
                        .toList())
                .toList());
    }

    @Override
    public ReplyRecord.Played<List<List<ScoredAnswer>>> playLive() {
        List<List<ScoredAnswer>> scored = judge.scoreAll(groups, onProgress);
        return new ReplyRecord.Played<>(
                scored,
                write(new Stored(
                        digests(),
                        scored.stream().flatMap(List::stream).map(Score::of).toList())));
    }

    private List<String> digests() {
        return groups.stream()
                .flatMap(group -> group.answers().stream())
                .map(ScoreEntry::digest)
                .toList();
    }
}

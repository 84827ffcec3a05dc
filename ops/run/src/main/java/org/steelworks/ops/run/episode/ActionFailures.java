package org.steelworks.ops.run.episode;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.steelworks.ops.run.episode.Environment.Action;
import org.steelworks.ops.run.episode.Environment.Start;

/**
 * Tells the model's bad moves from a broken server. Both make an action raise an error, so it needs a control: an action
 * of the same tool that succeeds at that time. Pure, and not thread-safe.
 */
final class ActionFailures {
    /** A few failed actions are normal for an untrained model. */
    private static final int MANY = 8;

    /**
     * An action and what became of it.
     *
     * @param round counts the turns of its batch
     * @param text that of the reply
     */
    record Sent(int round, Action action, Result result, String text) {
        String tool() {
            return Objects.requireNonNullElse(action.tool(), "");
        }
    }

    enum Result {
        SUCCEEDED,
        /** Its form was wrong, which says nothing about the server. */
        REFUSED,
        /** The server ran it, and reported an error. */
        FAILED
    }

    /** @param opening the text of the first observation */
    record History(Start start, String opening, List<Sent> sent) {
        List<Action> actions() {
            return sent.stream().map(Sent::action).toList();
        }
    }

    /** For each tool, the shortest start of an episode that ends with its success. */
    private final Map<String, History> controls = new HashMap<>();

    private long failed;
    private long refused;
    private boolean hasEpisodeWithoutFailure;
    private String firstError = "";

    /** Takes a batch, and returns the controls that must be played again before its failures count as the model's. */
    List<History> onBatch(List<History> batch) {
        Map<String, Integer> lastFailure = new TreeMap<>();
        Map<String, Integer> lastSuccess = new HashMap<>();
        for (History episode : batch) {
            for (int i = 0; i < episode.sent().size(); i++) {
                Sent sent = episode.sent().get(i);
                switch (sent.result()) {
                    case SUCCEEDED -> {
                        lastSuccess.merge(sent.tool(), sent.round(), Math::max);
                        controls.merge(
                                sent.tool(),
                                new History(
                                        episode.start(),
                                        episode.opening(),
                                        episode.sent().subList(0, i + 1)),
                                (old, now) -> old.sent().size() < now.sent().size() ? old : now);
                    }
                    case FAILED -> {
                        lastFailure.merge(sent.tool(), sent.round(), Math::max);
                        firstError = failed++ == 0 ? sent.text() : firstError;
                    }
                    case REFUSED -> firstError = refused++ + failed == 0 ? sent.text() : firstError;
                }
            }
            hasEpisodeWithoutFailure |= episode.sent().stream().noneMatch(sent -> sent.result() == Result.FAILED);
        }
        return lastFailure.entrySet().stream()
                .filter(failure -> failure.getValue() > lastSuccess.getOrDefault(failure.getKey(), -1))
                .map(failure -> controls.get(failure.getKey()))
                .filter(Objects::nonNull)
                .toList();
    }

    /**
     * Returns the error with which a control shows that the server is broken. A server that ignores its seed may rightly
     * refuse an action that it took before. Its error then counts only if it is that of a batch without any success.
     */
    static Optional<String> brokenBy(History control, History again, List<History> batch) {
        if (again.sent().size() != control.sent().size()
                || again.sent().getLast().result() != Result.FAILED) {
            return Optional.empty();
        }
        String error = again.sent().getLast().text();
        List<Sent> all =
                batch.stream().flatMap(episode -> episode.sent().stream()).toList();
        boolean isLikeBatch = all.stream().noneMatch(sent -> sent.result() == Result.SUCCEEDED)
                && all.stream().anyMatch(sent -> sent.text().equals(error));
        return isLikeBatch || before(control).equals(before(again)) ? Optional.of(error) : Optional.empty();
    }

    private static String before(History history) {
        return history.sent().stream()
                .limit(history.sent().size() - 1L)
                .map(Sent::text)
                .collect(Collectors.joining("\n", history.opening(), ""));
    }

    /** Whether many actions have failed, and none has succeeded. */
    boolean hasOnlyManyFailures() {
        return controls.isEmpty() && failed >= MANY;
    }

    /** Whether each episode had a failure, and no action has succeeded. */
    boolean hasOnlyFailedEpisodes() {
        return controls.isEmpty() && failed > 0 && !hasEpisodeWithoutFailure;
    }

    /** Whether many actions were refused or have failed, and none has succeeded. */
    boolean hasOnlyManyErrors() {
        return controls.isEmpty() && failed + refused >= MANY;
    }

    String firstError() {
        return EnvironmentFault.quote(firstError);
    }
}

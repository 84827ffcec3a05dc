package org.steelworks.ops.run.episode;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.ops.run.episode.EpisodeEntry.Reply;

/**
 * Finds failed rewards. OpenEnv sends both "no reward" and NaN as null, so a null is a failure where the environment
 * otherwise sends numbers. Pure, and not thread-safe.
 */
final class NullRewards {
    /** After this many numbers without a null, a tool is taken to pay always. */
    private static final int ALWAYS = 8;

    private static final String ADVICE =
            ". OpenEnv sends NaN as null, so look at the server's log. If null means no reward, let the server send 0";

    /** @param tool empty for a move */
    record Answered(String tool, Reply reply) {
        boolean isPaid() {
            return reply.reward() != null;
        }
    }

    private final boolean hasProgram;
    private final Map<String, Long> paidByTool = new HashMap<>();
    private final Set<String> sparseTools = new HashSet<>();
    private boolean paysAtEnd;

    /** @param hasProgram whether a reward program scores the episodes too */
    NullRewards(boolean hasProgram) {
        this.hasProgram = hasProgram;
    }

    /** Learns from episodes whose rewards count. */
    void accept(List<List<Answered>> episodes) {
        for (Answered answered :
                withoutErrors(episodes).stream().flatMap(List::stream).toList()) {
            if (answered.reply().done()) {
                paysAtEnd |= answered.isPaid();
            } else if (answered.isPaid()) {
                paidByTool.merge(answered.tool(), 1L, Long::sum);
            } else {
                sparseTools.add(answered.tool());
            }
        }
    }

    /**
     * Returns why the rewards of some episodes must not count. It continues a sentence whose subject is the environment.
     *
     * @param isTrained whether the episodes are groups to train on
     */
    Optional<String> failure(List<List<Answered>> played, boolean isTrained) {
        List<List<Answered>> episodes = withoutErrors(played);
        List<Answered> all = episodes.stream().flatMap(List::stream).toList();
        boolean endsArePaid =
                paysAtEnd || all.stream().anyMatch(one -> one.reply().done() && one.isPaid());
        for (List<Answered> episode : episodes) {
            if (!episode.isEmpty()
                    && episode.getLast().reply().done()
                    && !episode.getLast().isPaid()) {
                if (endsArePaid) {
                    return Optional.of("ended an episode with the reward null, and others with a number" + ADVICE);
                }
                if (!hasProgram && episode.stream().noneMatch(Answered::isPaid)) {
                    return Optional.of("ended an episode without any reward" + ADVICE + ", or add a reward program");
                }
            }
        }
        for (String tool : all.stream().map(Answered::tool).distinct().toList()) {
            if (!sparseTools.contains(tool) && hasStrayNull(tool, episodes)) {
                return Optional.of("sent the reward null for "
                        + (tool.isEmpty() ? "a move" : "a call of '" + EnvironmentFault.quote(tool) + "'")
                        + ", and a number for all others" + ADVICE);
            }
        }
        // Calls of tools have no reward by default, and a model may never reach the one that pays.
        boolean isUnpaidGame = !all.isEmpty()
                && all.stream().allMatch(one -> !one.isPaid() && isMove(one))
                && !paysAtEnd
                && paidByTool.isEmpty();
        return isTrained && !hasProgram && isUnpaidGame
                ? Optional.of("sent the reward null for every move" + ADVICE + ", or add a reward program")
                : Optional.empty();
    }

    private static boolean isMove(Answered answered) {
        return answered.tool().isEmpty() || answered.tool().equals(ActionSpace.SCHEMA_TOOL);
    }

    /** A sparse reward has numbers and nulls within one episode. A failure tends to affect a whole one. */
    private boolean hasStrayNull(String tool, List<List<Answered>> episodes) {
        Set<Set<Boolean>> payments = episodes.stream()
                .map(episode -> episode.stream()
                        .filter(one -> one.tool().equals(tool) && !one.reply().done())
                        .map(Answered::isPaid)
                        .collect(Collectors.toSet()))
                .filter(seen -> !seen.isEmpty())
                .collect(Collectors.toSet());
        return payments.equals(Set.of(Set.of(true), Set.of(false)))
                || (paidByTool.getOrDefault(tool, 0L) >= ALWAYS
                        && payments.stream().anyMatch(seen -> seen.contains(false)));
    }

    private static List<List<Answered>> withoutErrors(List<List<Answered>> episodes) {
        return episodes.stream()
                .map(episode -> episode.stream()
                        .filter(one -> !one.reply().error() || one.isPaid())
                        .toList())
                .toList();
    }
}

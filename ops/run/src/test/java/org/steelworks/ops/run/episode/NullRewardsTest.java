package org.steelworks.ops.run.episode;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.run.episode.EpisodeEntry.Reply;
import org.steelworks.ops.run.episode.NullRewards.Answered;

/**
 * Each word is an episode, and each letter a reply. A move has a number (p) or null (n), a call has null (c), and an
 * error is e. A capital letter ends the episode.
 */
class NullRewardsTest {
    private static List<List<Answered>> episodes(String words) {
        return Stream.of(words.split(" "))
                .map(word -> word.chars().mapToObj(NullRewardsTest::answered).toList())
                .toList();
    }

    private static Answered answered(int letter) {
        int kind = Character.toLowerCase(letter);
        return new Answered(
                kind == 'c' ? "lookup" : "",
                new Reply("", kind == 'p' ? 1.0 : null, letter != kind, kind == 'e', letter == 'E'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    ''        | pP pN   | false | and others with a number
                    pP        | pN pN   | true  | and others with a number
                    ''        | nN nN   | false | without any reward
                    ''        | pp nn   | false | null for a move
                    pppp pppp | pn pp   | true  | null for a move
                    ''        | nn nn   | false | null for every move
                    ''        | nP nn   | false | ''
                    nP        | nn nn   | false | ''
                    ''        | pN pN   | false | ''
                    ''        | nN nN   | true  | ''
                    ''        | pn nn   | false | ''
                    pn        | pp nn   | false | ''
                    pppp pppp | peP pE  | false | ''
                    ''        | cc cP c | false | ''
                    ''        | cc c    | false | ''
                    """)
    void shouldTakeANullForAFailureWhereNumbersAreUsual(
            String earlier, String now, boolean hasProgram, String problem) {
        NullRewards rewards = new NullRewards(hasProgram);
        rewards.accept(episodes(earlier));

        String failure = rewards.failure(episodes(now), true).orElse("");

        assertThat(failure).contains(problem);
        assertThat(failure.isEmpty()).isEqualTo(problem.isEmpty());
    }
}

package org.steelworks.core.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.FeedbackSpec.Weight;
import org.steelworks.core.spec.SpecDigest;
import org.steelworks.core.testkit.TestModels;

/** GRPO's keys for judges and environments. */
class FeedbackKeysTest {
    private static final String RECIPE =
            "kind: grpo\nmodel: {init: start}\ndata: {train: [{path: rows.jsonl}]}\ntrain: {global_batch: 8}\n";
    private static final String URL = "grpo.environment.url=http://127.0.0.1:8100";
    private static final String PROGRAM = "grpo.reward.command=[judge]";

    private final RecipeReader reader =
            new RecipeReader(path -> TestModels.small().maxPositions(2048).build());

    @TempDir
    private Path folder;

    @BeforeEach
    void createModel() throws IOException {
        Files.createDirectories(folder.resolve("start"));
    }

    private Recipe read(String... options) {
        return readText(RECIPE, options);
    }

    private Recipe readText(String text, String... options) {
        return reader.read(text, "recipe.yaml", folder, new Overrides(List.of(options), Map.of()));
    }

    private static FeedbackSpec feedback(Recipe recipe) {
        return recipe.training().objective().grpo().feedback();
    }

    private String digestText(String... options) {
        return SpecDigest.canonicalJson(
                read(options).spec(), Map.of(folder.resolve("start").toString(), "weights"));
    }

    private List<String> differences(Recipe resumed, Recipe run) {
        return reader.fixedKeys(resumed.resolvedYaml(), "resumed", folder)
                .differences(reader.fixedKeys(run.resolvedYaml(), "run", folder));
    }

    @Test
    void shouldRecordAndUseNoBuiltInRewardWithAnEnvironment() {
        Recipe recipe =
                read("grpo.environment={url: 'WS://Host:8100/Rooms/', turns: 4, observation: text, reward: last}");

        assertThat(feedback(recipe))
                .isEqualTo(new FeedbackSpec(
                        true,
                        1,
                        List.of(),
                        new EnvironmentSpec("ws://host:8100/Rooms", 4, "text", EnvironmentSpec.Total.LAST)));
        assertThat(recipe.training().objective().grpo().reward()).isEmpty();
    }

    @Test
    void shouldSortWeightsAndSetSingleOnes() {
        Recipe recipe = readText(
                RECIPE + "grpo: {reward: {weights: {style: 1, right: 2}}}",
                PROGRAM,
                "grpo.reward.weights.style=-0.5",
                "grpo.reward.weights.brief=1e-5");

        assertThat(feedback(recipe).weights())
                .containsExactly(new Weight("brief", 1e-5), new Weight("right", 2), new Weight("style", -0.5));
        assertThat(digestText(PROGRAM, "grpo.reward.weights={b: 1, a: 2.0}"))
                .isEqualTo(digestText(PROGRAM, "grpo.reward.weights={a: 2, b: 1}"));
    }

    @Test
    void shouldLimitTheLeavesOnlyWithAnEnvironmentOrWeights() {
        String leaf = "train.micro_batch=1";

        assertThat(read(leaf, "train.global_batch=1772").training().train().leaves())
                .isEqualTo(1772);
        assertThat(read(leaf, "train.global_batch=1771", URL).training().train().leaves())
                .isEqualTo(1771);
        for (String key : List.of(URL, "grpo.reward.weights={a: 1}")) {
            assertThatThrownBy(() -> read(leaf, "train.global_batch=1772", PROGRAM, key))
                    .hasMessageContaining("the limit is 1771 with an environment or named rewards");
        }
    }

    @Test
    void shouldAllowSixteenWeights() {
        IntFunction<String> weights = count -> IntStream.range(0, count)
                .mapToObj(i -> "w" + i + ": 1")
                .collect(Collectors.joining(", ", "grpo.reward.weights={", "}"));

        assertThat(feedback(read(PROGRAM, weights.apply(16))).weights()).hasSize(16);
        assertThatThrownBy(() -> read(PROGRAM, weights.apply(17))).hasMessageContaining("has 17 names");
    }

    @Test
    void shouldReadItsOwnTextsBack() {
        for (Recipe recipe : List.of(
                read(),
                read(URL),
                read(URL, PROGRAM, "grpo.reward.copies=3", "grpo.reward.weights={'null': 1e-9, '1': 2}"))) {
            assertThat(readText(recipe.resolvedYaml()).spec()).isEqualTo(recipe.spec());
            assertThat(feedback(readText(recipe.fullYamlWithOrigins()))).isEqualTo(feedback(recipe));
        }
    }

    @Test
    void shouldKeepTheTextAndTheDigestOfARecipeWithoutTheKeys() {
        assertThat(read(PROGRAM).resolvedYaml())
                .contains("name: gsm8k")
                .doesNotContain("record", "copies", "weights", "environment");
        assertThat(digestText(PROGRAM)).doesNotContain("record", "copies", "\"weights\":", "environment");
    }

    @Test
    void shouldLetAResumeChangeOnlyTheUrlAndTheCopies() {
        String[] moved = {"grpo.environment.url=wss://other", PROGRAM, "grpo.reward.copies=8", "grpo.reward.record=true"
        };
        assertThat(digestText(moved)).isEqualTo(digestText(URL, PROGRAM));
        assertThat(differences(read(moved), read(URL, PROGRAM))).isEmpty();

        for (String fixed : List.of(
                "grpo.environment.turns=2",
                "grpo.environment.observation=text",
                "grpo.environment.reward=last",
                "grpo.reward.weights={a: 1}")) {
            String key = fixed.substring(0, fixed.indexOf('='));
            assertThat(digestText(URL, PROGRAM, fixed)).isNotEqualTo(digestText(URL, PROGRAM));
            assertThat(differences(read(URL, PROGRAM, fixed), read(URL, PROGRAM)))
                    .singleElement()
                    .asString()
                    .startsWith(key);
            assertThat(ForkKeyRule.mayChange(key)).isFalse();
        }
    }

    @Test
    void shouldNotLetAResumeAddOrRemoveTheEnvironmentOrTheRecord() {
        String record = "grpo.reward.record=true";
        assertThat(digestText(PROGRAM, record))
                .isNotEqualTo(digestText(PROGRAM))
                .isNotEqualTo(digestText(PROGRAM, URL));
        assertThat(differences(read(PROGRAM, record), read(PROGRAM)))
                .singleElement()
                .asString()
                .contains("either all of its steps or none");
        assertThat(differences(read(URL), read()))
                .anyMatch(text -> text.contains("cannot gain or lose its environment"));
        assertThat(differences(read(), read(URL)))
                .anyMatch(text -> text.contains("cannot gain or lose its environment"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            grpo.environment.url=ftp://host           | is not a URL such as
            grpo.environment.url=host:8100            | is not a URL such as
            grpo.environment.url=http://me:secret@host | contains credentials
            grpo.environment.url=http://host/a#b      | has a part after ? or #
            grpo.environment.url=http://host?secret   | has a part after ? or #
            grpo.environment.url=http://host:65536    | has a port outside
            grpo.environment.url=null                 | the run has no environment
            grpo.environment.observation=metadata     | never sees all of metadata
            grpo.reward.record=false                  | always records
            grpo.reward.name=gsm8k                    | a built-in reward cannot score
            grpo.reward.sees=all                      | gets the whole conversation
            grpo.reward.copies=2                      | has no reward program
            grpo.reward.weights={a: 1}                | has no reward program
            grpo.reward.weights={a-b: 1}              | has the name "a-b"
            grpo.reward.weights={a: .inf}             | of a is
            grpo.reward.weights={a: 1e999}            | of a is
            grpo.reward.weights=[a]                   | must be a map
            """)
    void shouldRefuse(String option, String message) {
        assertThatThrownBy(() -> read(URL, "grpo.environment.turns=2", option))
                .isInstanceOf(RecipeException.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("me:secret");
    }

    @Test
    void shouldRefuseARecipeThatLacksTheUrl() {
        assertThatThrownBy(() -> read("grpo.environment.reward=sum"))
                .hasMessageContaining("the run has no environment");
        assertThatThrownBy(() -> read("grpo.reward.name=none")).hasMessageContaining("nothing would give rewards");
    }
}

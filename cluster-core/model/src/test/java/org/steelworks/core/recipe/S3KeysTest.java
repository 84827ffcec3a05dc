package org.steelworks.core.recipe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.s3.S3Cache;

class S3KeysTest {
    private static Recipe readPrepareRecipe(String keys) {
        return new RecipeReader(config -> null)
                .read("kind: prepare\nprepare: {" + keys + "}", "recipe", Path.of("/project"), Overrides.none());
    }

    @Test
    void shouldKeepTheUrlInTheYamlAndResolveInputsToTheLocalCache() {
        Recipe recipe = readPrepareRecipe("in: [s3://corpus/raw text/, local]");
        S3Cache cache = S3Cache.fromEnvironment();

        assertThat(recipe.resolvedYaml()).contains("[\"s3://corpus/raw text\", \"/project/local\"]");
        assertThat(recipe.prepare().inputs())
                .containsExactly(cache.root() + "/objects/corpus/raw text", "/project/local")
                .map(cache::toPortableName)
                .containsExactly("s3://corpus/raw text", "/project/local");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/a",
                "../a",
                "b/../a",
                "b/./a",
                "b//a",
                "b/a\\nb",
                "id:hush@b/a",
                "id:hush/x@b",
                "b/a?X-Amz-Signature=hush"
            })
    void shouldRefuseAnInvalidUrlWithoutQuotingIt(String bucketAndKey) {
        assertThatThrownBy(() -> readPrepareRecipe("in: \"s3://" + bucketAndKey + "\""))
                .isInstanceOf(RecipeException.class)
                .hasMessageContainingAll("prepare.in", "s3://BUCKET/KEY")
                .hasMessageNotContaining("hush");
    }

    @Test
    void shouldRejectAUrlAsALocalFolder() {
        assertThatThrownBy(() -> readPrepareRecipe("in: raw, out: s3://corpus/clean"))
                .hasMessageContainingAll("prepare.out", "S3 URL");
    }
}

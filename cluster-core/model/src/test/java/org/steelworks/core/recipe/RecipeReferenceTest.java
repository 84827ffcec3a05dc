package org.steelworks.core.recipe;

import static org.steelworks.core.testkit.ReferencePage.code;
import static org.steelworks.core.testkit.ReferencePage.escape;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.testkit.ReferencePage;

class RecipeReferenceTest {
    @Test
    void shouldDocumentEveryKey() throws IOException {
        ReferencePage page = new ReferencePage("Recipe keys");
        page.paragraph("A recipe is a YAML file, and a dot in a key stands for nesting. Paths are relative to the file."
                + " `--set key=value` overrides a key. An unknown key is refused with its line and the nearest known key."
                + " The guides to [pretraining](../guides/pretraining.md) and [fine-tuning](../guides/fine-tuning-recipes.md)"
                + " explain how to choose the values.");
        Map<String, List<RecipeKey>> sections = RecipeKeys.all().stream()
                .collect(Collectors.groupingBy(RecipeReferenceTest::section, LinkedHashMap::new, Collectors.toList()));
        sections.forEach((section, keys) -> {
            page.heading(2, section);
            page.table("Key", "Kinds", "Values", "Default", "Meaning");
            for (RecipeKey key : keys) {
                page.row(
                        code(key.path()),
                        kinds(key),
                        escape(key.type().describeAllowed()),
                        formatDefault(key),
                        escape(key.description()));
            }
        });
        page.assertMatchesFile("recipe.md");
    }

    private static String section(RecipeKey key) {
        int dot = key.path().indexOf('.');
        return dot < 0 ? "Top level" : key.path().substring(0, dot);
    }

    private static String kinds(RecipeKey key) {
        return key.kinds().size() == RunKind.values().length
                ? "all"
                : key.kinds().stream().sorted().map(RunKind::key).collect(Collectors.joining(", "));
    }

    private static String formatDefault(RecipeKey key) {
        RecipeKey.DefaultValue defaultValue = key.defaultValue();
        if (defaultValue.required()) {
            return "required";
        }
        return defaultValue.derived()
                ? String.valueOf(defaultValue.value())
                : code(key.type().write(defaultValue.value()));
    }
}

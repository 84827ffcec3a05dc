package org.steelworks.core.recipe;

import static org.steelworks.core.testkit.ReferencePage.code;
import static org.steelworks.core.testkit.ReferencePage.escape;

import java.io.IOException;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.testkit.ReferencePage;

class RecipeReferenceTest {
    private static final String TRAINING_KINDS = "pretrain, sft, dpo, grpo";

    @Test
    void shouldDocumentEveryKey() throws IOException {
        ReferencePage page = new ReferencePage("Recipe keys");
        page.paragraph("A recipe is a YAML file, and a dot in a key stands for nesting. Paths are relative to the file."
                + " `--set key=value` overrides a key. An unknown key is refused with its line and the nearest known key."
                + " The guides to [pretraining](../guides/pretraining.md) and [fine-tuning](../guides/fine-tuning-recipes.md)"
                + " explain how to choose the values.");
        page.paragraph("Each section names the kinds of job that take its keys. A key that differs has its own kinds in"
                + " parentheses. *Training* stands for pretrain, sft, dpo and grpo.");
        Map<String, List<RecipeKey>> sections = RecipeKeys.all().stream()
                .collect(Collectors.groupingBy(RecipeReferenceTest::section, LinkedHashMap::new, Collectors.toList()));
        sections.forEach((section, keys) -> {
            page.heading(2, section);
            String usualKinds = mostFrequentKinds(keys);
            page.paragraph("Kinds: " + usualKinds + ".");
            page.table("Key", "Values", "Default", "Meaning");
            for (RecipeKey key : keys) {
                page.row(
                        code(key.path()) + (kinds(key).equals(usualKinds) ? "" : " (" + kinds(key) + ")"),
                        escape(values(key)),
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
                : key.kinds().stream()
                        .sorted()
                        .map(RunKind::key)
                        .collect(Collectors.joining(", "))
                        .replace(TRAINING_KINDS, "training");
    }

    private static String mostFrequentKinds(List<RecipeKey> keys) {
        List<String> kinds = keys.stream().map(RecipeReferenceTest::kinds).toList();
        return Collections.max(kinds, Comparator.comparingInt(each -> Collections.frequency(kinds, each)));
    }

    /** Turns the phrase that error messages use into a table's notation, such as "integer ≥ 1". */
    private static String values(RecipeKey key) {
        return key.type()
                .describeAllowed()
                .replaceFirst("^one of ", "")
                .replace("a list, each element ", "list, each ")
                .replace("a whole number", "integer")
                .replaceAll("\\ba (?=number|path|hub name|string|list|name|map|pattern)", "")
                .replaceAll("(?:of )?at least (?=\\d)", "≥ ")
                .replaceAll("and at most (?=\\d)", "and ≤ ")
                .replaceAll("above (?=\\d)", "> ")
                .replaceAll("below (?=\\d)", "< ")
                .replaceAll("(?<=\\d)\\.0\\b", "");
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

package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.ledger.ReplayRule;
import org.steelworks.core.recipe.AutoKeys;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;

/**
 * The differences between runs. Computing them blocks on disk I/O.
 *
 * @param keys the recipe keys that differ, with each run's value, or null if a run lacks the key
 * @param ledgers for each run after the first, how its ledger compares with the first run's
 */
public record RunComparison(Map<String, List<String>> keys, List<LedgerComparison> ledgers) {

    /**
     * The result of comparing two ledgers.
     *
     * @param lastCommonStep the last step through which they are identical
     * @param diverged whether they diverge at the next step, rather than one of them ending
     */
    public record LedgerComparison(long lastCommonStep, boolean diverged) {}

    /** @param runs the absolute paths of the run folders */
    public static RunComparison of(List<Path> runs) throws IOException {
        List<Map<String, String>> recipes = new ArrayList<>();
        for (Path run : runs) {
            String text = FolderRecipe.recorded(run);
            if (text.isEmpty()) {
                throw new NoSuchFileException(
                        run + ": has no " + RunFolder.RECIPE + "; name the folder of a training run that has started");
            }
            recipes.add(AutoKeys.ofRecordedRun(RecipeReader.yamlValuesByKey(
                    text, run.resolve(RunFolder.RECIPE).toString(), run)));
        }
        List<LedgerComparison> ledgers = new ArrayList<>();
        try (StepLedgerReader first = ledger(runs.get(0))) {
            for (Path run : runs.subList(1, runs.size())) {
                try (StepLedgerReader other = ledger(run)) {
                    ledgers.add(compare(first, other));
                }
            }
        }
        return new RunComparison(keys(runs, recipes), ledgers);
    }

    /** Whether the runs compute their validation losses by different rules. */
    public boolean validationRulesDiffer() {
        return keys.containsKey(AutoKeys.VALIDATION_RULE);
    }

    private static StepLedgerReader ledger(Path run) throws IOException {
        return StepLedgerReader.open(new DirectoryStore(run), "");
    }

    private static LedgerComparison compare(StepLedgerReader first, StepLedgerReader other) throws IOException {
        long last = Math.min(first.lastStep(), other.lastStep());
        for (long step = 1; step <= last; step++) {
            if (ReplayRule.decide(first.read(step), other.read(step)) instanceof ReplayRule.Differs) {
                return new LedgerComparison(step - 1, true);
            }
        }
        return new LedgerComparison(last, false);
    }

    private static Map<String, List<String>> keys(List<Path> runs, List<Map<String, String>> recipes) {
        Map<String, List<String>> keys = new LinkedHashMap<>();
        recipes.stream().flatMap(recipe -> recipe.keySet().stream()).distinct().forEach(key -> {
            List<String> values =
                    recipes.stream().map(recipe -> recipe.get(key)).toList();
            long distinct = IntStream.range(0, runs.size())
                    .filter(i -> !isOwnCopy(key, recipes.get(i), runs.get(i)))
                    .mapToObj(values::get)
                    .distinct()
                    .count();
            if (distinct > 1 && !key.equals("fork.run")) {
                keys.put(key, values);
            }
        });
        return keys;
    }

    /** A fork's recipe points to its own copies of the parent's files. These paths do not count as differences. */
    private static boolean isOwnCopy(String key, Map<String, String> recipe, Path run) {
        return key.startsWith("model.")
                && !"null".equals(recipe.get("fork.run"))
                && String.valueOf(recipe.get(key)).startsWith("\"" + run + "/");
    }
}

package org.steelworks.data.clean.actor;

import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.InputSet;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareSpec;
import org.steelworks.data.clean.recipe.RecipeText;
import org.steelworks.data.read.Container;
import org.steelworks.data.read.format.RawFormat;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.record.TextField;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.data.read.unit.TextFileOptions;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.text.encoding.Encoding;

/**
 * A self-contained request to a data node to process one unit or search task. The node does no planning.
 *
 * @param attempt the order's unique ID. A node runs each ID at most once.
 * @param owner the ID of the run that must own the folder
 * @param folder the plan's unit folder, on a path that all nodes share
 * @param piece the unit to clean, or null for a search task
 * @param search the duplicate search task, or null for a unit
 */
record UnitOrder(String attempt, String owner, String folder, Rules rules, Piece piece, SearchTask search) {
    /**
     * The settings for reading and cleaning the unit's records.
     *
     * @param recipeDigest the digest of the recipe's text and model files
     * @param set the name of the input set
     */
    record Rules(
            RecipeText recipe,
            String recipeDigest,
            String set,
            String textField,
            ReadingRules reading,
            int traceDocuments,
            int longestLine) {}

    /** The unit and its file's metadata at planning time. */
    record Piece(
            int number,
            long start,
            long end,
            String source,
            String path,
            long bytes,
            long modifiedMs,
            RawFormat format,
            Container container,
            Encoding encoding) {}

    static UnitOrder of(
            PreparePlan plan, UnitFolder folder, RecipeText recipe, Unit unit, String owner, String attempt) {
        InputFile file = unit.file();
        return new UnitOrder(
                attempt,
                owner,
                folder.folder().toString(),
                rules(plan, plan.set(unit), recipe),
                new Piece(
                        unit.number(),
                        unit.start(),
                        unit.end(),
                        file.source(),
                        file.path().toString(),
                        file.bytes(),
                        file.modifiedMs(),
                        file.format(),
                        file.container(),
                        file.encoding()),
                null);
    }

    /**
     * Creates the request for a search task. It uses the first input set, because on data nodes all sets have the same
     * recipe.
     */
    static UnitOrder of(
            PreparePlan plan, UnitFolder folder, RecipeText recipe, SearchTask task, String owner, String attempt) {
        return new UnitOrder(
                attempt,
                owner,
                folder.folder().toString(),
                rules(plan, plan.spec().sets().get(0), recipe),
                null,
                task);
    }

    private static Rules rules(PreparePlan plan, InputSet set, RecipeText recipe) {
        return new Rules(
                recipe,
                set.recipeDigest(),
                set.name(),
                set.textField().name(),
                plan.spec().rules(),
                plan.spec().traceDocuments(),
                plan.spec().longestLine());
    }

    SearchWork searchWork(OperatorRecipe operators, int concurrentTasks) {
        return new SearchWork(unitFolder(), operators.deduplicators(), search, attempt, concurrentTasks);
    }

    UnitFolder unitFolder() {
        return new UnitFolder(Path.of(folder));
    }

    InputFile file() {
        return new InputFile(
                0,
                piece.source(),
                Path.of(piece.path()),
                piece.bytes(),
                piece.modifiedMs(),
                piece.format(),
                piece.container(),
                piece.encoding());
    }

    Unit unit() {
        return new Unit(piece.number(), file(), piece.start(), piece.end());
    }

    /** Returns a plan that contains only this unit. */
    PreparePlan plan(OperatorRecipe operators, int parallelism) {
        InputSet set = new InputSet(
                rules.set(),
                List.of(Path.of(piece.path())),
                piece.format(),
                new TextField(rules.textField()),
                TextFileOptions.DEFAULT,
                operators,
                rules.recipeDigest());
        Path out = Path.of(folder).toAbsolutePath().getParent();
        PrepareSpec spec = PrepareSpec.of(List.of(set), out, parallelism)
                .withRules(rules.reading())
                .withTraceSample(rules.traceDocuments())
                .withMaxLineBytes(rules.longestLine());
        return new PreparePlan(spec, List.of(unit()), "", List.of(), List.of(), 0);
    }
}

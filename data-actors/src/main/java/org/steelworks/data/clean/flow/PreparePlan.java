package org.steelworks.data.clean.flow;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.data.clean.Operator;
import org.steelworks.data.clean.OperatorRecipe;
import org.steelworks.data.clean.contamination.DecontaminationFilter;
import org.steelworks.data.read.record.ReadingRules;
import org.steelworks.data.read.unit.InputFile;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitLedger;
import org.steelworks.data.read.unit.UnitPlan;
import org.steelworks.data.read.unit.UnitTally;
import org.steelworks.text.encoding.Encoding;

/**
 * A preprocessing job, divided into units.
 *
 * @param digest covers everything that affects the output or the unit boundaries. Units done under another digest are
 *     not reused.
 * @param earlierDigests this plan's digests under the rules of earlier releases, whose finished results stay valid
 * @param peakBytes an estimate of the disk space that the job needs
 */
@RecordBuilder
public record PreparePlan(
        PrepareSpec spec,
        List<Unit> units,
        String digest,
        List<String> earlierDigests,
        List<String> notes,
        long peakBytes)
        implements PreparePlanBuilder.With {
    /** The version of the reading and cleaning rules. Raised when the same inputs and recipes would give other output. */
    public static final int OUTPUT_VERSION = 3;

    private static final int FIRST_RELEASED_VERSION = 2;

    /** Scans the inputs. Throws {@link PrepareFailure} if they are unusable. */
    public static PreparePlan of(PrepareSpec spec) {
        return of(spec, path -> {});
    }

    /** @param onOpen receives each folder or file before it is read */
    public static PreparePlan of(PrepareSpec spec, Consumer<Path> onOpen) {
        InputScan scan = InputScan.of(spec.sets(), spec.rules(), spec.longestLine(), onOpen);
        List<Unit> units = UnitPlan.of(scan.files(), spec.unitBytes(), spec.rules() == ReadingRules.COMPAT);
        if (units.isEmpty()) {
            throw new PrepareFailure("all input files of "
                    + spec.sets().stream().map(InputSet::name).toList()
                    + " are empty; give files with records");
        }
        String digest = digest(OUTPUT_VERSION, InputSet::recipeDigest, spec, scan.files());
        List<String> earlier = new ArrayList<>(earlierDigests(spec, scan.files()));
        if (scan.separated()) {
            // Version 3 first read separator lines as text. Only the jobs that have such lines get another digest.
            earlier.add(digest);
            digest = digest(OUTPUT_VERSION, set -> set.recipeDigest() + " separated", spec, scan.files());
        }
        PreparePlan plan =
                new PreparePlan(spec, units, digest, earlier, scan.notes(), SizeWarnings.peakBytes(spec, units));
        return plan.decontamination().map(plan::withCommonQuestions).orElse(plan);
    }

    /** The filter that looks for benchmarks' questions. If there is one, all input sets have the same recipe. */
    Optional<DecontaminationFilter> decontamination() {
        return DecontaminationFilter.in(spec.sets().get(0).recipe());
    }

    /** Tells the filter which of its questions are everyday phrases in this corpus, and adds its notes. */
    private PreparePlan withCommonQuestions(DecontaminationFilter filter) {
        List<String> common = filter.commonIn(CorpusSample.of(this));
        DecontaminationFilter informed = common.isEmpty() ? filter : filter.withCommon(common);
        PreparePlan changed = withOperators(spec.sets().get(0).recipe().operators().stream()
                .map(operator -> operator instanceof DecontaminationFilter ? informed : operator)
                .toList());
        List<String> allNotes =
                Stream.concat(notes.stream(), informed.notes().stream()).toList();
        return with().spec(changed.spec).notes(allNotes).build();
    }

    /**
     * Returns a copy that uses these operators. All input sets must use the same recipe. They share its model files, so
     * each file is checked only once.
     */
    public PreparePlan withOperators(List<Operator> operators) {
        OperatorRecipe first = spec.sets().get(0).recipe();
        OperatorRecipe recipe = new OperatorRecipe(first.name(), operators, first.models());
        List<InputSet> sets =
                spec.sets().stream().map(set -> set.withRecipe(recipe)).toList();
        PrepareSpec changed = spec.withSets(sets);
        return withSpec(changed);
    }

    /** Reads the document counts of all work units, which must all be complete. */
    Map<Integer, UnitTally> tallies(UnitFolder folder) throws IOException {
        Map<Integer, UnitTally> tallies = UnitLedger.tallies(folder, digest);
        if (tallies.size() != units.size()) {
            throw new PrepareFailure("the unit ledger in " + folder.folder()
                    + " was changed during the job; start again to redo the missing units");
        }
        return tallies;
    }

    /** Returns the total input size in bytes. */
    public long bytes() {
        return units.stream().mapToLong(Unit::bytes).sum();
    }

    /** The units of an input set. */
    public List<Unit> units(int set) {
        return units.stream().filter(unit -> unit.file().set() == set).toList();
    }

    /** The input set of a unit. */
    public InputSet set(Unit unit) {
        return spec.sets().get(unit.file().set());
    }

    private static List<String> earlierDigests(PrepareSpec spec, List<InputFile> files) {
        List<String> digests = new ArrayList<>();
        int earlierRecipes = spec.sets().stream()
                .mapToInt(set -> set.earlierRecipeDigests().size())
                .max()
                .orElse(0);
        for (int version = FIRST_RELEASED_VERSION; version <= OUTPUT_VERSION; version++) {
            if (version < OUTPUT_VERSION) {
                digests.add(digest(version, InputSet::recipeDigest, spec, files));
            }
            for (int i = 0; i < earlierRecipes; i++) {
                int release = i;
                digests.add(digest(
                        version,
                        set -> set.earlierRecipeDigests().stream()
                                .skip(release)
                                .findFirst()
                                .orElse(set.recipeDigest()),
                        spec,
                        files));
            }
        }
        return digests;
    }

    private static String digest(
            int version, Function<InputSet, String> recipeDigest, PrepareSpec spec, List<InputFile> files) {
        StringBuilder description = new StringBuilder();
        description.append(version).append('|').append(spec.rules()).append('|').append(spec.traceDocuments());
        description
                .append('|')
                .append(spec.unitBytes())
                .append('|')
                .append(spec.longestLine())
                .append('\n');
        for (InputSet set : spec.sets()) {
            description.append(set.name()).append('|').append(set.recipe().name());
            description.append('|').append(recipeDigest.apply(set));
            description.append('|').append(set.textField().name()).append('\n');
        }
        for (InputFile file : files) {
            description
                    .append(file.set())
                    .append('|')
                    .append(file.source())
                    .append('|')
                    .append(file.path());
            description.append('|').append(file.bytes()).append('|').append(file.modifiedMs());
            description.append('|').append(file.format());
            description.append('|').append(file.container());
            if (file.encoding() != Encoding.UTF_8) {
                description.append('|').append(file.encoding());
            }
            description.append('\n');
        }
        try {
            byte[] digest = MessageDigest.getInstance("SHA-256")
                    .digest(description.toString().getBytes(StandardCharsets.UTF_8));
            return HexFormat.of().formatHex(digest, 0, 16);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }
}

package org.steelworks.ops.jobs.eval;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.VerificationSpec;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.replay.LedgerReplay;
import org.steelworks.ops.run.replay.ReplayPlan;
import org.steelworks.ops.run.replay.VerifiedPart;

/**
 * The files of a verification job: {@code recipe.resolved.yaml}, {@code verification.yaml} (fixes the last step) and
 * {@code verification.json} (the verdicts). The run's checkpoints are pinned while the job runs.
 */
public final class VerifyFolder {
    private static final String PINNED = "verification.yaml";
    private static final String VERDICTS = "verification.json";

    /** @param identity identifies the verified steps; see {@link LedgerReplay#identity} */
    private record Verdicts(String identity, List<VerifiedPart> parts) {}

    private final Path dir;
    private final Recipe recipe;
    private final String identity;
    private final PinnedCheckpoints pinnedCheckpoints;

    private VerifyFolder(Path dir, Recipe recipe, String identity, PinnedCheckpoints pinnedCheckpoints) {
        this.dir = dir;
        this.recipe = recipe;
        this.identity = identity;
        this.pinnedCheckpoints = pinnedCheckpoints;
    }

    /** Opens the folder. If the recipe sets no last step, the first call uses the ledger's newest step. */
    static VerifyFolder open(JobId job, Recipe submitted, Path dir) throws IOException {
        Path pinned = dir.resolve(PINNED);
        VerificationSpec requested = submitted.verification();
        Path run = Path.of(requested.run());
        long to = Files.exists(pinned)
                ? read(Files.readString(pinned), dir, Overrides.none())
                        .verification()
                        .to()
                : LedgerReplay.last(run, requested.from(), requested.to() == 0 ? null : requested.to());
        String identity = LedgerReplay.identity(run, requested.from(), to);
        Path checkpoints =
                requested.checkpoints() == null ? LedgerReplay.checkpoints(run) : Path.of(requested.checkpoints());
        PinnedCheckpoints pinnedCheckpoints = PinnedCheckpoints.pin(checkpoints, to, job);
        String checkpointsValue = pinnedCheckpoints.path() == null
                ? "null"
                : TextNode.valueOf(pinnedCheckpoints.path().toString()).toString();
        List<String> overrides = List.of("verify.to=" + to, "verify.checkpoints=" + checkpointsValue);
        Recipe recipe = read(submitted.resolvedYaml(), dir, new Overrides(overrides, Map.of()));
        return new VerifyFolder(dir, recipe, identity, pinnedCheckpoints);
    }

    /** Writes the submitted recipe and the recipe with the last step fixed. The caller must hold the folder's lock. */
    void writeRecipes(Recipe submitted) throws IOException {
        Disk.replace(dir.resolve(RunFolder.RECIPE), submitted.resolvedYaml());
        Disk.replace(dir.resolve(PINNED), recipe.resolvedYaml());
    }

    private static Recipe read(String text, Path dir, Overrides overrides) {
        return RunRecipes.reader().read(text, PINNED, dir, overrides);
    }

    /** The resolved recipe text, with the steps and the checkpoint folder pinned. */
    String recipe() {
        return recipe.resolvedYaml();
    }

    VerificationSpec spec() {
        return recipe.verification();
    }

    /** The identity of the run and its steps, which every verifying process must report too. */
    String identity() {
        return identity;
    }

    /** Splits the steps into parts that can be verified independently. */
    List<ReplayPlan.Part> parts() throws IOException {
        Path checkpoints = spec().checkpoints() == null ? null : Path.of(spec().checkpoints());
        return LedgerReplay.parts(Path.of(spec().run()), checkpoints, spec().from(), spec().to());
    }

    /** The stored verdicts, or none if the ledger has changed since. */
    List<VerifiedPart> storedVerdicts() throws IOException {
        Verdicts stored = verdicts(dir);
        return stored.identity().equals(identity) ? stored.parts() : List.of();
    }

    void saveVerdicts(List<VerifiedPart> parts) throws IOException {
        Disk.replace(dir.resolve(VERDICTS), JSON.writeValueAsString(new Verdicts(identity, parts)));
    }

    /** Releases the pinned checkpoints. */
    void release() throws IOException {
        pinnedCheckpoints.release();
    }

    /**
     * The verdicts that a job has so far, in order.
     *
     * @param job the job's folder
     */
    public static List<VerifiedPart> read(Path job) throws IOException {
        return verdicts(job).parts();
    }

    private static Verdicts verdicts(Path dir) throws IOException {
        Path file = dir.resolve(VERDICTS);
        try {
            return Files.exists(file)
                    ? JSON.readValue(Files.readString(file), Verdicts.class)
                    : new Verdicts("", List.of());
        } catch (JsonProcessingException e) {
            throw new IOException(file + " is damaged: " + e.getOriginalMessage() + "; remove it to start over", e);
        }
    }
}

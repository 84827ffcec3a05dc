package org.steelworks.ops.run.data;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.checkpoint.format.BaseModel;
import org.steelworks.checkpoint.huggingface.AdaptedModel;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.BlockTable;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.SpecDigest;
import org.steelworks.data.feed.ShardRequest;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedPlan;
import org.steelworks.data.shard.BlockSource;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardDamage;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.data.shard.format.InvalidShard;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.run.files.ShardIntegrityTracker;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * The coordinator's view of a run's data: the shard list, the data ledger and the digests. The shards themselves may be
 * open on another node. Thread-safe.
 */
public final class RunDataState {
    private final RunSpec.Training spec;
    private final RunDataFile record;
    private final FeedPlan feed;
    private final ShardListing listing;
    private final long validationSamples;
    private final Digests digests;

    /**
     * Digests that require reading the run's initial model and tokenizer.
     *
     * @param tokenizer null if the run has none
     * @param base null unless the run trains an adapter
     */
    public record Digests(String recipe, String tokenizer, BaseModel base) {}

    private RunDataState(RunSpec.Training spec, RunDataFile record, ShardListing listing, Digests digests) {
        this.spec = spec;
        this.record = record;
        this.feed = plan(spec);
        this.listing = listing;
        ShardRequest.Validation validation = validation(spec);
        this.validationSamples =
                validation == null ? 0 : validation.samples(listing.validation().blocks());
        this.digests = digests;
    }

    /**
     * Builds the request for the shards that a run needs.
     *
     * @param dir the run folder
     * @param stored the stored data record, or null for a new run
     */
    public static ShardRequest request(RunId run, RunSpec.Training spec, Path dir, DataRecord stored)
            throws InvalidShard {
        Path file = dir.resolve(RunDataFile.FILE);
        if (stored != null && stored.first().size() != spec.data().train().size()) {
            throw new InvalidShard("data.train names " + spec.data().train().size() + " shard sets, but " + file
                    + " has " + stored.first().size() + ": resume with the sets that the run began with");
        }
        ShardRequest request = new ShardRequest(
                run,
                withPortablePaths(spec.data().train()),
                List.of(),
                stored == null ? List.of() : stored.first(),
                file.toString(),
                spec.sampleLength() - 1,
                spec.train().ignoreIndex(),
                false,
                spec.data().order(),
                spec.train().seed(),
                plan(spec),
                spec.kind().isFineTuning()
                        ? BlockSource.NO_ID_LIMIT
                        : spec.model().spec().vocabSize(),
                validation(spec));
        if (stored != null) {
            for (Addition addition : stored.additions()) {
                request = request.with(new ShardRequest.Added(addition.set(), addition.paths()), addition.shards());
            }
        }
        return request;
    }

    /** Replaces S3 cache paths with their S3 names, because each node has its own cache. */
    private static List<DataSpec.ShardSource> withPortablePaths(List<DataSpec.ShardSource> sets) {
        return sets.stream()
                .map(set ->
                        new DataSpec.ShardSource(S3Cache.fromEnvironment().toPortableName(set.path()), set.weight()))
                .toList();
    }

    private static FeedPlan plan(RunSpec.Training spec) {
        return new FeedPlan(
                spec.train().globalBatch(),
                spec.train().microBatch(),
                spec.train().accumulate());
    }

    private static ShardRequest.Validation validation(RunSpec.Training spec) {
        List<DataSpec.ShardSource> sets = spec.data().validation();
        int maxBatches = spec.train().validateEvery() > 0 ? spec.train().validateBatches() : 0;
        return sets.isEmpty()
                ? null
                : new ShardRequest.Validation(
                        withPortablePaths(sets),
                        maxBatches,
                        spec.train().microBatch(),
                        spec.train().validationRule());
    }

    /**
     * Creates the state. Reads the tokenizer and the initial model, so call it on a blocking dispatcher.
     *
     * @param dir the run folder, which need not exist yet
     * @param stored the stored data record, or null for a new run, which starts with the listed shards
     * @param listing a node's reply to the {@link #request}
     * @throws IOException if the shards do not match the recipe
     */
    public static RunDataState of(RunSpec.Training spec, Path dir, DataRecord stored, ShardListing listing)
            throws IOException {
        String tokenizerDigest = RunTokens.check(spec, listing.packed()).orElse(null);
        RunDataFile record = record(spec, dir, stored, listing);
        String recipeDigest = digest(spec, dir, record, listing);
        ModelSource model = spec.model();
        BaseModel base = model.spec().hasLora() ? AdaptedModel.identify(Path.of(model.init()), model.spec()) : null;
        return new RunDataState(spec, record, listing, new Digests(recipeDigest, tokenizerDigest, base));
    }

    /** Creates the state from digests that another process has computed. Reads neither the model nor the tokenizer. */
    public static RunDataState of(
            RunSpec.Training spec, Path dir, DataRecord stored, ShardListing listing, Digests digests)
            throws IOException {
        return new RunDataState(spec, record(spec, dir, stored, listing), listing, digests);
    }

    public Digests digests() {
        return digests;
    }

    static RunDataFile record(RunSpec.Training spec, Path dir, DataRecord stored, ShardListing listing)
            throws IOException {
        DataRecord record = stored == null ? new DataRecord(listing.sets(), List.of()) : stored;
        return RunDataFile.of(dir, weights(spec), spec.train().globalBatch(), record);
    }

    /** The initial mixture weights of the shard sets. */
    public static List<Double> weights(RunSpec.Training spec) {
        return spec.data().train().stream().map(DataSpec.ShardSource::weight).toList();
    }

    /** All shards of the run, and the positions at which they enter the sample order. */
    public RunDataFile record() {
        return record;
    }

    /** Returns the data ledger, excluding changes that have not been scheduled at a step yet. */
    public DataLedger ledger() {
        return record.ledger();
    }

    /** Maps each step to its samples. */
    public FeedPlan feed() {
        return feed;
    }

    /**
     * Returns the setup for tracking shard damage.
     *
     * @param node the node that feeds the run
     * @param repaired the damage that this node found earlier
     */
    public ShardIntegrityTracker.Setup shardSetup(String node, List<ShardDamage> repaired) {
        List<ShardEntry> validation =
                listing.validation() == null ? List.of() : new BlockTable(listing.validation()).shards();
        return new ShardIntegrityTracker.Setup(
                spec.data().order(), spec.train().seed(), spec.train().steps(), validation, node, repaired);
    }

    /** Returns the total size in bytes of all training and validation samples, at 4 bytes per token. */
    public long sampleBytes() {
        long blocks = ledger().blocks()
                + (listing.validation() == null ? 0 : listing.validation().blocks());
        return blocks * spec.sampleLength() * Integer.BYTES;
    }

    /** Returns the number of samples per validation pass, or 0 if validation is disabled. */
    public long validationSamples() {
        return validationSamples;
    }

    /** The digest of the recipe and the run's initial data. */
    public String recipeDigest() {
        return digests.recipe();
    }

    /** Returns the frozen base model of a LoRA run, or null for other runs. */
    public BaseModel base() {
        return digests.base();
    }

    /** Null if the run has no tokenizer. */
    public String tokenizerDigest() {
        return digests.tokenizer();
    }

    /** Messages for the user about skipped files, one sentence each. */
    public List<String> notes() {
        return listing.notes();
    }

    /**
     * Validates shards that a node has opened, and returns the addition to record. Reads the tokenizer.
     *
     * @throws InvalidShard if a shard cannot be added; the message names the shard and the cause
     */
    public Addition addition(
            ShardRequest.Added added, List<ListedShard> shards, List<PackedWith> packingSettings, ChildTasks tasks)
            throws IOException {
        List<PackedWith> all = new ArrayList<>(listing.packed());
        all.addAll(packingSettings);
        return AddedShards.addition(spec, record, added, shards, all, tasks);
    }

    /** Returns the settings for writing the run's files. */
    public RunFolder folder(RunId run, Path dir, Recipe recipe, long fence) {
        return new RunFolder(
                run,
                dir,
                RunFolder.checkpoints(dir, spec.checkpoint()),
                recipe.resolvedYaml(),
                digests.recipe(),
                digests.tokenizer(),
                spec.model().spec(),
                record,
                feed,
                spec.data().sequenceLength(),
                RunFolder.Retention.of(spec),
                fence,
                spec.traits(),
                digests.base(),
                spec.train().optimizer().name(),
                spec.train().distill().map(DistillSpec::teacher).orElse(null));
    }

    static String digest(RunSpec.Training spec, Path dir, RunDataFile record, ShardListing listing) throws IOException {
        DataLedger initialLedger = record.initialLedger();
        Map<String, String> digestByPath = new TreeMap<>();
        List<DataSpec.ShardSource> train = spec.data().train();
        for (int set = 0; set < train.size(); set++) {
            digestByPath.put(
                    train.get(set).path(), initialLedger.sets().get(set).toCanonicalJson());
        }
        List<DataSpec.ShardSource> validation = spec.data().validation();
        for (int set = 0; set < validation.size(); set++) {
            digestByPath.put(
                    validation.get(set).path(),
                    listing.validation().sets().get(set).toCanonicalJson());
        }
        if (spec.model().init() != null) {
            digestByPath.put(
                    spec.model().init(),
                    FolderDigest.of(FixedRecipeKeys.INIT, Path.of(spec.model().init())));
        }
        for (String teacher : spec.teacherPath().stream().toList()) {
            digestByPath.put(teacher, FolderDigest.of(FixedRecipeKeys.TEACHER, Path.of(teacher)));
        }
        return SpecDigest.of(
                spec,
                FolderRecipe.initialValues(dir).orElseGet(() -> SpecDigest.ChangeableValues.of(spec)),
                digestByPath);
    }
}

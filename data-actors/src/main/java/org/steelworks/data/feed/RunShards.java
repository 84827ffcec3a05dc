package org.steelworks.data.feed;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.core.generation.Member;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.spec.DataSpec;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.order.SampleOrder;
import org.steelworks.data.shard.BlockSource;
import org.steelworks.data.shard.CandidateShards;
import org.steelworks.data.shard.HashProgress;
import org.steelworks.data.shard.ListingRule;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.ShardDamage;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.data.shard.ShardMixture;
import org.steelworks.data.shard.ShardSet;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * A run's shards, opened on one node and verified by content. Immutable. Close only the newest instance, after all
 * reads have ended.
 */
public final class RunShards implements AutoCloseable {
    private static final String TRAIN = "data.train";
    private static final String VALIDATION = "data.validation";

    private final ShardRequest request;
    private final ShardCopies shardLocator;
    private final ShardMixture trainShards;
    /** Null if the run has no validation data. */
    private final ShardMixture validation;

    private final ShardListing listing;
    private final FeedAssignment.Validation validationBatches;

    private RunShards(
            ShardRequest request,
            ShardCopies shardLocator,
            ShardMixture trainShards,
            ShardMixture validation,
            ShardListing listing,
            FeedAssignment.Validation validationBatches) {
        this.request = request;
        this.shardLocator = shardLocator;
        this.trainShards = trainShards;
        this.validation = validation;
        this.listing = listing;
        this.validationBatches = validationBatches;
    }

    /**
     * Opens the shards, and hashes new or changed ones. Blocks on I/O.
     *
     * @param shardLocator locates the shards on this node
     * @throws InvalidShard if shards are missing, changed, damaged or duplicated, or have the wrong block length. The
     *     message names them.
     * @throws IllegalArgumentException if a leaf is too large to send
     */
    public static RunShards open(ShardRequest request, ShardCopies shardLocator) throws IOException {
        return open(request, shardLocator, new HashProgress());
    }

    static RunShards open(ShardRequest request, ShardCopies shardLocator, HashProgress progress) throws IOException {
        return shardLocator.fetchAndOpen(
                request.paths(),
                !request.begins(),
                progress,
                () -> openLocal(withPadding(request, shardLocator), shardLocator, progress));
    }

    private static ShardRequest withPadding(ShardRequest request, ShardCopies shardLocator) throws IOException {
        if (!request.padFromIndexes()) {
            return request;
        }
        List<PackedWith> indexes = PackedWith.of(request.paths().stream()
                .map(path -> shardLocator.localPath(Path.of(path)))
                .toList());
        return request.withPadding(PackedWith.ignoreIndex(indexes).orElse(request.padId()), true);
    }

    private static RunShards openLocal(ShardRequest request, ShardCopies shardLocator, HashProgress progress)
            throws IOException {
        FeedAssignment.leafBytes(request.sequenceLength() + 1, request.plan());
        ShardMixture trainShards =
                ShardMixture.open(TRAIN, localPaths(request.sets(), shardLocator), request.expectation(), progress);
        try {
            for (ShardRequest.Added added : request.added()) {
                trainShards = trainShards.with(
                        added.set(), ShardSet.open(localPaths(added, shardLocator), request.expectation(), progress));
            }
            requireListingFits(trainShards.listShards());
            List<String> warnings = new ArrayList<>(trainShards.notes());
            if (request.begins()) {
                // Throws if a set is empty or a shard occurs twice.
                trainShards.initialLedger();
            } else {
                requireListed(trainShards, request);
                warnAboutUnlisted(trainShards, request.listed(), warnings);
            }
            return withValidation(request, shardLocator, trainShards, warnings, progress);
        } catch (IOException | RuntimeException e) {
            trainShards.close();
            throw e;
        }
    }

    private static RunShards withValidation(
            ShardRequest request,
            ShardCopies shardLocator,
            ShardMixture trainShards,
            List<String> warnings,
            HashProgress progress)
            throws IOException {
        ShardRequest.Validation requested = request.validation();
        if (requested == null) {
            ShardListing listing = listing(trainShards, request, shardLocator, null, warnings);
            return new RunShards(request, shardLocator, trainShards, null, listing, null);
        }
        ShardMixture validation = ShardMixture.open(
                VALIDATION,
                localPaths(requested.sets(), shardLocator),
                request.expectation(ShardSet.ShardOrder.AS_PACKED),
                progress);
        try {
            requireListingFits(concat(trainShards.listShards(), validation.listShards()));
            DataLedger ledger = validation.initialLedger().ledger();
            int batchCount = requested.batches(ledger.blocks());

            FeedAssignment.Validation validationBatches = batchCount == 0
                    ? null
                    : new FeedAssignment.Validation(
                            new BlockSource(validation, ledger, requested.order(ledger), request.vocabSize()),
                            batchCount,
                            requested.sequences());
            ShardListing listing = listing(trainShards, request, shardLocator, ledger, warnings);
            return new RunShards(request, shardLocator, trainShards, validation, listing, validationBatches);
        } catch (IOException | RuntimeException e) {
            validation.close();
            throw e;
        }
    }

    private static ShardListing listing(
            ShardMixture trainShards,
            ShardRequest request,
            ShardCopies shardLocator,
            DataLedger validation,
            List<String> warnings)
            throws IOException {
        return new ShardListing(
                trainShards.listShards(),
                packingInfo(request, shardLocator),
                validation,
                ListingRule.truncate(warnings));
    }

    private static void requireListingFits(List<List<ListedShard>> sets) throws InvalidShard {
        String error = ListingRule.sizeError(sets);
        if (!error.isEmpty()) {
            throw new InvalidShard(error);
        }
    }

    private static List<List<ListedShard>> concat(List<List<ListedShard>> sets, List<List<ListedShard>> more) {
        return Stream.concat(sets.stream(), more.stream()).toList();
    }

    private static List<DataSpec.ShardSource> localPaths(List<DataSpec.ShardSource> sources, ShardCopies shardLocator) {
        return sources.stream()
                .map(source -> new DataSpec.ShardSource(
                        shardLocator.localPath(Path.of(source.path())).toString(), source.weight()))
                .toList();
    }

    private static List<Path> localPaths(ShardRequest.Added added, ShardCopies shardLocator) {
        return added.paths().stream()
                .map(path -> shardLocator.localPath(Path.of(path)))
                .toList();
    }

    private static List<PackedWith> packingInfo(ShardRequest request, ShardCopies shardLocator) throws IOException {
        List<Path> paths = new ArrayList<>();
        request.sets().forEach(source -> paths.add(shardLocator.localPath(Path.of(source.path()))));
        if (request.validation() != null) {
            request.validation().sets().forEach(source -> paths.add(shardLocator.localPath(Path.of(source.path()))));
        }
        request.added().forEach(added -> paths.addAll(localPaths(added, shardLocator)));
        return PackedWith.of(paths);
    }

    /** Checks that all of the run's shards are present and unchanged. Extra files are allowed. */
    private static void requireListed(ShardMixture trainShards, ShardRequest request) throws InvalidShard {
        List<String> errors = new ArrayList<>();
        for (int set = 0; set < request.listed().size(); set++) {
            Map<String, String> sha256ByName = new HashMap<>();
            Set<String> checksums = new HashSet<>();
            for (ShardSet.Member member : trainShards.sets().get(set).members()) {
                sha256ByName.put(member.name(), member.entry().sha256());
                checksums.add(member.entry().sha256());
            }
            for (ListedShard shard : request.listed().get(set)) {
                if (!checksums.contains(shard.entry().sha256())) {
                    errors.add(shard.name()
                            + (sha256ByName.containsKey(shard.name())
                                    ? " was changed: it has sha256 " + sha256ByName.get(shard.name()) + ", not "
                                    : " is missing: no file has sha256 ")
                            + shard.entry().sha256());
                }
            }
        }
        if (!errors.isEmpty()) {
            throw new InvalidShard(String.join("; ", ListingRule.truncate(errors)) + ". Restore the original files: "
                    + request.record()
                    + " lists the run's shards and the paths of added data, which you can correct there");
        }
    }

    private static void warnAboutUnlisted(
            ShardMixture trainShards, List<List<ListedShard>> listed, List<String> warnings) {
        Set<String> checksums = new HashSet<>();
        listed.forEach(set -> set.forEach(shard -> checksums.add(shard.entry().sha256())));
        for (ShardSet set : trainShards.sets()) {
            for (ShardSet.Member member : set.members()) {
                if (!checksums.contains(member.entry().sha256())) {
                    warnings.add(member.name() + " is not one of the run's shards and is not used for training");
                }
            }
        }
    }

    private Stream<ShardSet.Member> allShards() {
        return Stream.concat(Stream.of(trainShards), Stream.ofNullable(validation))
                .flatMap(mixture -> mixture.sets().stream())
                .flatMap(set -> set.members().stream());
    }

    /** Verifies the checksum of every shard file with this SHA-256. See {@link ShardFile#verify}. */
    void verify(String sha256, long bytesPerSecond) throws IOException {
        for (ShardSet.Member member : allShards()
                .filter(candidate -> candidate.entry().sha256().equals(sha256))
                .toList()) {
            member.shard().verify(new ReadThrottle(bytesPerSecond));
        }
    }

    /** Returns any corruption detected since the shards were opened. */
    Optional<ShardDamage> damage() {
        return allShards().flatMap(member -> member.shard().damage().stream()).findFirst();
    }

    /** Returns the corruption that was detected and repaired before the shards were opened. */
    List<ShardDamage> repaired() {
        return allShards()
                .flatMap(member -> member.shard().earlierDamage().stream())
                .toList();
    }

    public ShardRequest request() {
        return request;
    }

    /** The shards found on opening, without later additions. */
    public ShardListing listing() {
        return listing;
    }

    /**
     * Opens shards that may be added to the run. Blocks on I/O.
     *
     * @throws InvalidShard if they are missing, damaged, too many, or among the run's initial shards. The message names
     *     them.
     */
    public CandidateShards candidateShards(ShardRequest.Added added) throws IOException {
        List<Path> folders =
                request.initialPaths().stream().map(shardLocator::localPath).toList();
        CandidateShards candidateShards =
                CandidateShards.open(localPaths(added, shardLocator), folders, request.expectation());
        try {
            requireListingFits(concat(trainShards.listShards(), List.of(candidateShards.listShards())));
            return candidateShards;
        } catch (InvalidShard e) {
            candidateShards.close();
            throw e;
        }
    }

    /**
     * Returns an instance that also has the offered shards and owns all files. Do not close this instance afterwards.
     */
    public RunShards with(int set, CandidateShards candidateShards) {
        return new RunShards(
                request, shardLocator, trainShards.with(set, candidateShards), validation, listing, validationBatches);
    }

    /**
     * Returns a source of a ledger's samples.
     *
     * @throws InvalidShard if one of the ledger's shards is not open on this node
     */
    public BlockSource source(DataLedger ledger) throws InvalidShard {
        return new BlockSource(
                trainShards, ledger, SampleOrder.of(request.order(), request.seed(), ledger), request.vocabSize());
    }

    /**
     * Creates the feed agent's instructions for serving a generation.
     *
     * @param source the source for the generation's ledger
     */
    public FeedAssignment order(long generation, List<Member> allShards, List<Endpoint> endpoints, BlockSource source) {
        List<PeerId> peers =
                allShards.stream().map(member -> new PeerId(member.toString())).toList();
        return new FeedAssignment(
                request.run(), generation, peers, endpoints, source, request.plan(), validationBatches);
    }

    @Override
    public void close() {
        trainShards.close();
        if (validation != null) {
            validation.close();
        }
    }
}

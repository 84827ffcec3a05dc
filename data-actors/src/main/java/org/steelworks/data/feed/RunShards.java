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
import org.steelworks.data.shard.HashProgress;
import org.steelworks.data.shard.ListingRule;
import org.steelworks.data.shard.PackedWith;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.data.shard.ShardDamage;
import org.steelworks.data.shard.ShardListing;
import org.steelworks.data.shard.ShardMixture;
import org.steelworks.data.shard.ShardOffer;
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
    private final ShardCopies copies;
    private final ShardMixture files;
    /** Null if the run has no validation data. */
    private final ShardMixture validation;

    private final ShardListing listing;
    private final FeedOrder.Validation batches;

    private RunShards(
            ShardRequest request,
            ShardCopies copies,
            ShardMixture files,
            ShardMixture validation,
            ShardListing listing,
            FeedOrder.Validation batches) {
        this.request = request;
        this.copies = copies;
        this.files = files;
        this.validation = validation;
        this.listing = listing;
        this.batches = batches;
    }

    /**
     * Opens the shards, and hashes new or changed ones. Blocks on I/O.
     *
     * @param copies locates the shards on this node
     * @throws InvalidShard if shards are missing, changed, damaged or duplicated, or have the wrong block length. The
     *     message names them.
     * @throws IllegalArgumentException if a leaf is too large to send
     */
    public static RunShards open(ShardRequest request, ShardCopies copies) throws IOException {
        return open(request, copies, new HashProgress());
    }

    static RunShards open(ShardRequest request, ShardCopies copies, HashProgress progress) throws IOException {
        return copies.fetchAndOpen(
                request.paths(), !request.begins(), progress, () -> openLocal(request, copies, progress));
    }

    private static RunShards openLocal(ShardRequest request, ShardCopies copies, HashProgress progress)
            throws IOException {
        FeedOrder.leafBytes(request.sequenceLength() + 1, request.plan());
        ShardMixture files =
                ShardMixture.open(TRAIN, localPaths(request.sets(), copies), request.expectation(), progress);
        try {
            for (ShardRequest.Added added : request.added()) {
                files = files.with(
                        added.set(), ShardSet.open(localPaths(added, copies), request.expectation(), progress));
            }
            requireListingFits(files.listed());
            List<String> notes = new ArrayList<>(files.notes());
            if (request.begins()) {
                // Throws if a set is empty or a shard occurs twice.
                files.begin();
            } else {
                requireListed(files, request);
                noteUnlisted(files, request.listed(), notes);
            }
            return withValidation(request, copies, files, notes, progress);
        } catch (IOException | RuntimeException e) {
            files.close();
            throw e;
        }
    }

    private static RunShards withValidation(
            ShardRequest request, ShardCopies copies, ShardMixture files, List<String> notes, HashProgress progress)
            throws IOException {
        ShardRequest.Validation requested = request.validation();
        if (requested == null) {
            ShardListing listing = listing(files, request, copies, null, notes);
            return new RunShards(request, copies, files, null, listing, null);
        }
        ShardMixture validation = ShardMixture.open(
                VALIDATION,
                localPaths(requested.sets(), copies),
                request.expectation(ShardSet.Arrangement.AS_PACKED),
                progress);
        try {
            requireListingFits(concat(files.listed(), validation.listed()));
            DataLedger ledger = validation.begin().ledger();
            int batchCount = requested.batches(ledger.blocks());
            // Validation uses the first samples in packing order, interleaved according to the mixture weights.
            FeedOrder.Validation batches = batchCount == 0
                    ? null
                    : new FeedOrder.Validation(
                            new BlockSource(validation, ledger, SampleOrder.sequential(ledger), request.vocabSize()),
                            batchCount,
                            requested.sequences());
            ShardListing listing = listing(files, request, copies, ledger, notes);
            return new RunShards(request, copies, files, validation, listing, batches);
        } catch (IOException | RuntimeException e) {
            validation.close();
            throw e;
        }
    }

    private static ShardListing listing(
            ShardMixture files, ShardRequest request, ShardCopies copies, DataLedger validation, List<String> notes)
            throws IOException {
        return new ShardListing(files.listed(), packed(request, copies), validation, ListingRule.shortened(notes));
    }

    private static void requireListingFits(List<List<ListedShard>> sets) throws InvalidShard {
        String refusal = ListingRule.refusal(sets);
        if (!refusal.isEmpty()) {
            throw new InvalidShard(refusal);
        }
    }

    private static List<List<ListedShard>> concat(List<List<ListedShard>> sets, List<List<ListedShard>> more) {
        return Stream.concat(sets.stream(), more.stream()).toList();
    }

    private static List<DataSpec.ShardSource> localPaths(List<DataSpec.ShardSource> sources, ShardCopies copies) {
        return sources.stream()
                .map(source -> new DataSpec.ShardSource(
                        copies.localPath(Path.of(source.path())).toString(), source.weight()))
                .toList();
    }

    private static List<Path> localPaths(ShardRequest.Added added, ShardCopies copies) {
        return added.paths().stream()
                .map(path -> copies.localPath(Path.of(path)))
                .toList();
    }

    private static List<PackedWith> packed(ShardRequest request, ShardCopies copies) throws IOException {
        List<Path> paths = new ArrayList<>();
        request.sets().forEach(source -> paths.add(copies.localPath(Path.of(source.path()))));
        if (request.validation() != null) {
            request.validation().sets().forEach(source -> paths.add(copies.localPath(Path.of(source.path()))));
        }
        request.added().forEach(added -> paths.addAll(localPaths(added, copies)));
        return PackedWith.of(paths);
    }

    /** Checks that all of the run's shards are present and unchanged. Extra files are allowed. */
    private static void requireListed(ShardMixture files, ShardRequest request) throws InvalidShard {
        List<String> faults = new ArrayList<>();
        for (int set = 0; set < request.listed().size(); set++) {
            Map<String, String> names = new HashMap<>();
            Set<String> contents = new HashSet<>();
            for (ShardSet.Member member : files.sets().get(set).members()) {
                names.put(member.name(), member.entry().sha256());
                contents.add(member.entry().sha256());
            }
            for (ListedShard shard : request.listed().get(set)) {
                if (!contents.contains(shard.entry().sha256())) {
                    faults.add(shard.name()
                            + (names.containsKey(shard.name())
                                    ? " was changed: it has sha256 " + names.get(shard.name()) + ", not "
                                    : " is missing: no file has sha256 ")
                            + shard.entry().sha256());
                }
            }
        }
        if (!faults.isEmpty()) {
            throw new InvalidShard(String.join("; ", ListingRule.shortened(faults)) + ". Restore the original files: "
                    + request.record()
                    + " lists the run's shards and the paths of added data, which you can correct there");
        }
    }

    private static void noteUnlisted(ShardMixture files, List<List<ListedShard>> listed, List<String> notes) {
        Set<String> contents = new HashSet<>();
        listed.forEach(set -> set.forEach(shard -> contents.add(shard.entry().sha256())));
        for (ShardSet set : files.sets()) {
            for (ShardSet.Member member : set.members()) {
                if (!contents.contains(member.entry().sha256())) {
                    notes.add(member.name() + " is not one of the run's shards and is not used for training");
                }
            }
        }
    }

    private Stream<ShardSet.Member> members() {
        return Stream.concat(Stream.of(files), Stream.ofNullable(validation))
                .flatMap(mixture -> mixture.sets().stream())
                .flatMap(set -> set.members().stream());
    }

    /** Verifies the checksum of every shard file with this SHA-256. See {@link ShardFile#verify}. */
    void verify(String sha256, long bytesPerSecond) throws IOException {
        for (ShardSet.Member member : members()
                .filter(candidate -> candidate.entry().sha256().equals(sha256))
                .toList()) {
            member.shard().verify(new ReadThrottle(bytesPerSecond));
        }
    }

    /** Returns any corruption detected since the shards were opened. */
    Optional<ShardDamage> damage() {
        return members().flatMap(member -> member.shard().damage().stream()).findFirst();
    }

    /** Returns the corruption that was detected and repaired before the shards were opened. */
    List<ShardDamage> repaired() {
        return members()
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
    public ShardOffer offer(ShardRequest.Added added) throws IOException {
        List<Path> folders = request.folders().stream().map(copies::localPath).toList();
        ShardOffer offer = ShardOffer.open(localPaths(added, copies), folders, request.expectation());
        try {
            requireListingFits(concat(files.listed(), List.of(offer.listed())));
            return offer;
        } catch (InvalidShard e) {
            offer.close();
            throw e;
        }
    }

    /**
     * Returns an instance that also has the offered shards and owns all files. Do not close this instance afterwards.
     */
    public RunShards with(int set, ShardOffer offer) {
        return new RunShards(request, copies, files.with(set, offer), validation, listing, batches);
    }

    /**
     * Returns a source of a ledger's samples.
     *
     * @throws InvalidShard if one of the ledger's shards is not open on this node
     */
    public BlockSource source(DataLedger ledger) throws InvalidShard {
        return new BlockSource(
                files, ledger, SampleOrder.of(request.order(), request.seed(), ledger), request.vocabSize());
    }

    /**
     * Creates the feed agent's instructions for serving a generation.
     *
     * @param source the source for the generation's ledger
     */
    public FeedOrder order(long generation, List<Member> members, List<Endpoint> endpoints, BlockSource source) {
        List<PeerId> peers =
                members.stream().map(member -> new PeerId(member.toString())).toList();
        return new FeedOrder(request.run(), generation, peers, endpoints, source, request.plan(), batches);
    }

    @Override
    public void close() {
        files.close();
        if (validation != null) {
            validation.close();
        }
    }
}

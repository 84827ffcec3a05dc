package org.steelworks.ops.transfer.copy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.bucket.BucketGroup;
import org.steelworks.checkpoint.bucket.BucketGroupReader;
import org.steelworks.checkpoint.bucket.BucketGroupWriter;
import org.steelworks.checkpoint.catalog.CheckpointFolder;
import org.steelworks.checkpoint.catalog.CheckpointPublisher;
import org.steelworks.checkpoint.format.CheckpointMetadata;
import org.steelworks.checkpoint.format.Manifest;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.HolderPlan;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.ops.node.process.TestSettings;
import org.steelworks.ops.testkit.RandomFiles;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.ops.transfer.range.FileRanges;

class RunCopiesTest {
    private static final RunId RUN = new RunId("copied");
    private static final String CHECKPOINT_FOLDER = "step-00000001";

    private final ActorTestKit kit = ActorKits.create(ConfigFactory.parseString("pekko.actor.provider = local"));

    @TempDir
    private Path dir;

    private RunSetup setup;
    private List<Bucket> buckets;
    private long stateBytes;
    private long manifestBytes;

    @BeforeEach
    void startFileHost() throws IOException {
        Path init = TinyModel.write(dir.resolve("model"));
        RandomFiles.write(init.resolve(MergedAdapterFile.FILE), 3 * FileRanges.CHUNK_BYTES + 1001);
        RandomFiles.write(init.resolve("whole-chunks.txt"), 3 * FileRanges.CHUNK_BYTES);
        RandomFiles.write(init.resolve("empty.txt"), 0);
        ModelSpec model = ModelImport.readSpec(init);
        setup = new RunSetup(
                RUN,
                model,
                TestSettings.on(TrainSpec.Device.CPU),
                8,
                init.toString(),
                dir.resolve("checkpoints").toString(),
                1,
                0);
        buckets = BucketPlan.of(ParameterTable.of(model)).buckets();
        stateBytes = 12L * buckets.stream().mapToInt(Bucket::length).sum();
        assertThat(buckets)
                .as("a bucket has more than three chunks and a partial one")
                .anyMatch(bucket -> 12 * bucket.length() > 3 * FileRanges.CHUNK_BYTES
                        && 12 * bucket.length() % FileRanges.CHUNK_BYTES > 0);
        publish(1);
        kit.spawn(RunFilesHost.create(RUN, Path.of(setup.checkpoints()), setup.init()));
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void shouldTransferEachBucketOnlyToItsTwoReplicas() throws IOException {
        GenerationPlan plan = plan(1, 8, Base.checkpoint(1, 1, CHECKPOINT_FOLDER));
        long transferredBytes = 0;
        for (int machine = 0; machine < 8; machine++) {
            RunCopies copies = copies(machine);
            fetch(copies, plan, machine);
            assertState(copies, plan.generation().heldBy(machine), 1);
            transferredBytes += copies.fetchedBytes();
        }

        assertThat(transferredBytes).isEqualTo(2 * stateBytes + 8 * manifestBytes);
    }

    @Test
    void shouldFetchOnlyMissingBucketsUnlessTheCheckpointWasReplaced() throws IOException {
        Base base = Base.checkpoint(1, 1, CHECKPOINT_FOLDER);
        BitSet allBuckets = plan(2, 1, base).generation().heldBy(0);
        RunCopies copies = copies(0);

        fetch(copies, plan(1, 8, base), 0);
        fetch(copies, plan(2, 1, base), 0);
        assertState(copies, allBuckets, 1);
        assertThat(copies.fetchedBytes()).isEqualTo(stateBytes + 2 * manifestBytes);

        publish(2);
        fetch(copies, plan(3, 1, base), 0);
        assertState(copies, allBuckets, 2);
    }

    @Test
    void shouldFetchAllOfTheStartingModel() throws IOException {
        RunCopies copies = copies(0);

        fetch(copies, plan(1, 8, Base.initial()), 0);

        for (Path file : Disk.list(Path.of(setup.init()))) {
            assertThat(Path.of(copies.withLocalPaths(setup).init()).resolve(file.getFileName()))
                    .hasSameBinaryContentAs(file);
        }
    }

    @Test
    void shouldSendEveryChunkOfASavedPart() throws Exception {
        RunCopies copies = copies(0);
        // This waits until the host is registered.
        fetch(copies, plan(1, 8, Base.initial()), 0);
        String name = CheckpointMetadata.temporaryFolder(2) + "/part";
        // A stream asks for 32 chunks at a time.
        Path part = RandomFiles.write(
                Path.of(copies.withLocalPaths(setup).checkpoints(), name), 100 * FileRanges.CHUNK_BYTES + 1001);
        Path original = Files.copy(part, dir.resolve("original"));
        Member member = new Member(new WorkerId("m0", 0), 1);

        copies.send(new WorkerProtocol.Saved(RUN, member, 1, 2, 2, "part", Files.size(part), List.of()))
                .toCompletableFuture()
                .get();

        assertThat(Files.mismatch(Path.of(setup.checkpoints(), name), original)).isEqualTo(-1);
        assertThat(part).doesNotExist();
    }

    private RunCopies copies(int machine) throws IOException {
        return new RunCopies(kit.system(), dir.resolve("m" + machine), false);
    }

    /** Retries as a worker slot does, because the host may not be registered yet. */
    private void fetch(RunCopies copies, GenerationPlan plan, int machine) {
        await().atMost(Duration.ofMinutes(1))
                .pollInterval(Duration.ofMillis(10))
                .ignoreExceptions()
                .until(() -> {
                    copies.fetch(setup, plan, "m" + machine)
                            .toCompletableFuture()
                            .get();
                    return copies.hasFilesFor(setup, plan);
                });
    }

    private GenerationPlan plan(long number, int machines, Base base) {
        List<Member> members = IntStream.range(0, machines)
                .mapToObj(machine -> new Member(new WorkerId("m" + machine, 0), 1))
                .toList();
        List<BitSet> noHeldBuckets = Collections.nCopies(machines, new BitSet());
        HolderPlan holders = HolderPlan.of(
                buckets.stream().mapToInt(Bucket::length).toArray(), Machines.of(members), 2, noHeldBuckets);
        Generation generation = new Generation(
                number, members, RankPlan.of(8, Machines.of(members)).ranges(), holders.holders());
        return new GenerationPlan(
                generation,
                base,
                null,
                0,
                GenerationPlan.sources(base, generation, noHeldBuckets),
                9,
                false,
                -1,
                1,
                null,
                0,
                null,
                "",
                0,
                AuditPlan.NONE);
    }

    private void publish(int seed) throws IOException {
        Disk.delete(Path.of(setup.checkpoints(), CHECKPOINT_FOLDER));
        DirectoryStore store = new DirectoryStore(Path.of(setup.checkpoints()));
        BucketGroup group = new BucketGroupWriter(store)
                .write(
                        1,
                        "node/w0",
                        buckets,
                        (bucket, consumer) ->
                                consumer.accept(part(seed, bucket, 0), part(seed, bucket, 1), part(seed, bucket, 2)));
        CheckpointMetadata metadata = new CheckpointMetadata(
                "recipe", new Fingerprint(Map.of("threads", "1")), 1, 1, "{}", 8, setup.model(), null);
        new CheckpointPublisher(store, 1, step -> false).publish(metadata, List.of(group));
        manifestBytes = Files.size(Path.of(setup.checkpoints(), CHECKPOINT_FOLDER, Manifest.FILE));
    }

    private static ByteBuffer part(int seed, Bucket bucket, int part) {
        byte[] bytes = new byte[4 * bucket.length()];
        new SplittableRandom(1000L * seed + 3L * bucket.ordinal() + part).nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private void assertState(RunCopies copies, BitSet heldBuckets, int seed) throws IOException {
        DirectoryStore store =
                new DirectoryStore(Path.of(copies.withLocalPaths(setup).checkpoints()));
        try (BucketGroupReader reader =
                CheckpointFolder.open(store, CHECKPOINT_FOLDER).reader()) {
            for (Bucket bucket : heldBuckets.stream().mapToObj(buckets::get).toList()) {
                List<ByteBuffer> parts = IntStream.range(0, 3)
                        .mapToObj(part -> ByteBuffer.allocate(4 * bucket.length()))
                        .toList();
                reader.read(bucket.ordinal(), parts.get(0), parts.get(1), parts.get(2));
                assertThat(parts.stream().map(ByteBuffer::flip))
                        .containsExactly(part(seed, bucket, 0), part(seed, bucket, 1), part(seed, bucket, 2));
            }
        }
    }
}

package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.remote.s3.MemoryS3;

/**
 * Applies random saves, losses, rollbacks and takeovers to a mirrored folder. Each resume must find the checkpoint that
 * a plain model predicts, and each upload must keep the {@link MirrorInvariants}. {@code steel.mirror.histories} sets
 * the number of histories.
 */
class MirrorHistoryTest {
    private static final int EVENTS = 25;

    private final MemoryS3 server = new MemoryS3();
    /** The history that computed each valid step. */
    private final NavigableMap<Long, String> histories = new TreeMap<>();

    private final NavigableSet<Long> intactOnDisk = new TreeSet<>();
    private NavigableSet<Long> validInMirror = new TreeSet<>();
    private SplittableRandom random;
    private MirrorInvariants invariants;
    private MirroredFolder run;
    private MirrorWriter writer;
    private int keep;
    private int keepEvery;

    static LongStream seeds() {
        long first = Long.getLong("steel.seed", 0);
        return LongStream.range(0, Long.getLong("steel.mirror.histories", 3)).map(i -> first + i);
    }

    @AfterEach
    void close() {
        writer.close();
        server.close();
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void aResumeFindsTheNewestValidCheckpoint(long seed, @TempDir Path dir) throws IOException {
        System.out.println("-Dsteel.seed=" + seed);
        random = new SplittableRandom(seed);
        S3Url url = new S3Url(List.of("plain", "oss", "ceph").get(Math.floorMod(seed, 3)), "run");
        invariants = new MirrorInvariants(server, url);
        run = MirroredFolder.of(server, url, Files.createDirectory(dir.resolve("run")), null);
        new MirrorProbe(run.mirror(), 0).run(server.settings());
        startWriter();
        step();
        sync();
        for (int event = 0; event < EVENTS; event++) {
            switch (random.nextInt(8)) {
                case 0, 1 -> {
                    loseCheckpoints();
                    resume(histories.size());
                }
                case 2 -> resume(random.nextInt(histories.size() + 1));
                case 3 -> takeOver(MirroredFolder.of(server, url, dir.resolve("run" + event), null));
                default -> step();
            }
            if (random.nextInt(3) > 0) {
                sync();
            }
        }
    }

    private void startWriter() throws IOException {
        keep = random.nextInt(1, 4);
        keepEvery = random.nextInt(4);
        writer = run.writer(keep, keepEvery);
    }

    private void step() throws IOException {
        long step = histories.size() + 1L;
        // A recomputed step may equal the one that it supersedes.
        histories.put(step, random.nextBoolean() ? "a" : "b");
        run.train(histories.get(step), step);
        intactOnDisk.add(step);
        Disk.delete(run.checkpoint(step - keep));
        intactOnDisk.remove(step - keep);
    }

    private void sync() throws IOException {
        writer.sync(step -> {});
        invariants.check(keep, keepEvery);
        validInMirror.addAll(intactOnDisk);
        assertThat(invariants.steps()).isSubsetOf(validInMirror).containsAll(intactOnDisk);
        validInMirror = invariants.steps();
    }

    private void loseCheckpoints() throws IOException {
        for (long step : List.copyOf(intactOnDisk)) {
            if (random.nextInt(4) > 0) {
                intactOnDisk.remove(step);
                if (random.nextBoolean()) {
                    Disk.delete(run.checkpoint(step));
                } else {
                    MirrorInvariants.damage(run.checkpoint(step));
                }
            }
        }
    }

    /** Returns to a checkpoint up to this step, and begins a chapter if that supersedes steps. */
    private void resume(long maxStep) throws IOException {
        long expected = Stream.concat(intactOnDisk.stream(), validInMirror.stream())
                .filter(step -> step <= maxStep)
                .reduce(0L, Math::max);
        run.catalog().quarantineAfter(maxStep);
        run.resume().fetchNewer(run.newestValidStep(), maxStep, true, event -> {});
        assertResumesFrom(expected);
        if (expected < histories.size()) {
            run.beginChapter(expected, histories.size());
            histories.tailMap(expected, false).clear();
            validInMirror.tailSet(expected, false).clear();
        }
    }

    private void takeOver(MirroredFolder next) throws IOException {
        sync();
        writer.release();
        writer.close();
        run = next.restore(false);
        assertResumesFrom(histories.size());
        startWriter();
    }

    private void assertResumesFrom(long step) throws IOException {
        assertThat(run.newestValidStep()).isEqualTo(step);
        intactOnDisk.clear();
        for (CheckpointCatalog.Listing listing : run.catalog().list()) {
            if (CheckpointCatalog.fault(listing.checkpoint()) == null) {
                assertThat(run.historyOf(listing.step())).isEqualTo(histories.get(listing.step()));
                intactOnDisk.add(listing.step());
            }
        }
    }
}

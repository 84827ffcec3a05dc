package org.steelworks.ops.transfer.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Join;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.huggingface.MergedAdapterFile;
import org.steelworks.core.testkit.ActorKits;
import org.steelworks.core.witness.FactFolder;
import org.steelworks.ops.run.identity.UploadId;
import org.steelworks.ops.testkit.RandomFiles;
import org.steelworks.ops.transfer.upload.LocalFiles;
import org.steelworks.ops.transfer.upload.UploadManifest;
import org.steelworks.ops.transfer.upload.UploadSettings;
import org.steelworks.ops.transfer.upload.UploadStore;

/** Copies runs and uploads between two control nodes, through their real serializers and sockets. */
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class StandbyActorTest {
    private static final int PIECE = JobsFolder.MAX_READ_BYTES;
    private static final Duration DEADLINE = Duration.ofMinutes(2);

    private Node leader;
    private Node standby;

    private record Node(ActorTestKit kit, Path jobs, StandbyTracker tracker, UploadStore uploads) {
        static Node start(Path dir) throws IOException {
            ActorTestKit kit = ActorKits.clusterNode("standby", "control");
            Path jobs = Files.createDirectories(dir.resolve("jobs")).toRealPath();
            StandbyTracker tracker = new StandbyTracker(jobs, System::nanoTime);
            kit.spawn(JobsFolderHost.create(jobs, tracker), JobsFolderHost.NAME, DispatcherSelector.blocking());
            UploadSettings settings = new UploadSettings(dir.resolve("uploads"), 0, Duration.ofDays(7), 0);
            return new Node(kit, jobs, tracker, new UploadStore(settings, Clock.systemUTC()));
        }

        /** Runs a copier until each file equals the other node's. A request that times out leaves a partial file. */
        void assertCopies(boolean subfolders, Node other, List<String> files) {
            ActorRef<Standby.Command> copier = kit.spawn(
                    Standby.create(
                            new CopiedJobs(jobs, "node", FactFolder.in(jobs)),
                            new CatchUp(kit.system(), jobs, tracker),
                            new CopyHealth(Clock.systemUTC()),
                            subfolders),
                    DispatcherSelector.blocking());
            Awaitility.await().atMost(DEADLINE).untilAsserted(() -> {
                for (String file : files) {
                    assertThat(jobs.resolve(file)).exists();
                    assertThat(Files.mismatch(jobs.resolve(file), other.jobs.resolve(file)))
                            .as(file)
                            .isEqualTo(-1);
                }
            });
            kit.stop(copier);
        }
    }

    private static void await(Callable<Boolean> condition) {
        Awaitility.await().atMost(DEADLINE).until(condition);
    }

    @BeforeAll
    void formCluster(@TempDir Path dir) throws IOException {
        leader = Node.start(dir.resolve("leader"));
        standby = Node.start(dir.resolve("standby"));
        Address address = Cluster.get(leader.kit.system()).selfMember().address();
        for (Node node : List.of(leader, standby)) {
            Cluster cluster = Cluster.get(node.kit.system());
            cluster.manager().tell(Join.create(address));
            await(() -> cluster.selfMember().status().equals(MemberStatus.up()));
        }
    }

    @AfterAll
    void stop() {
        standby.kit.shutdownTestKit();
        leader.kit.shutdownTestKit();
    }

    @Test
    void aStandbyCopiesMoreFinishedRunsThanFitIntoThreePolls() throws IOException {
        List<String> files = new ArrayList<>();
        for (int run = 0; run < 35; run++) {
            files.add("dpo-" + (1000 + run) + "/ledger.jsonl");
            RandomFiles.write(leader.jobs.resolve(files.get(run)), run == 33 ? 3 * PIECE + 1001 : 100 + run);
        }

        standby.assertCopies(false, leader, files);
    }

    @Test
    void theLeaderComparesMoreRunsThanFitIntoThreePolls() throws IOException {
        List<String> newer = new ArrayList<>();
        for (int run = 0; run < 605; run++) {
            String name = "a-" + (1000 + run);
            Files.createDirectory(standby.jobs.resolve(name));
            // Only the runs around the end of a poll have anything to fetch.
            if ((run + 2) % 200 < 7) {
                newer.add(name + "/ledger.jsonl");
                RandomFiles.write(standby.jobs.resolve(name + "/ledger.jsonl"), 100 + run);
            }
        }

        leader.assertCopies(true, standby, newer);
    }

    @Test
    void aStandbyCopiesAndResumesAnUploadOfManyPieces(@TempDir Path dir) throws IOException {
        Path model = dir.resolve("model");
        RandomFiles.write(model.resolve("model.safetensors"), 5 * PIECE + 1001);
        RandomFiles.write(model.resolve(MergedAdapterFile.FILE), 3 * PIECE + 1001);
        UploadManifest manifest = LocalFiles.list(model, 9).manifest(bytes -> {});
        String space = UploadId.namespaceOf("ada");
        UploadId upload =
                leader.uploads.declare(space, manifest, Long.MAX_VALUE).upload();
        for (UploadManifest.Entry file : manifest.files()) {
            byte[] bytes = Files.readAllBytes(dir.resolve(file.path()));
            leader.uploads.receive(upload, file.sha256(), bytes.length, 0, new ByteArrayInputStream(bytes));
        }
        leader.uploads.declare(space, manifest, Long.MAX_VALUE);
        UploadManifest.Entry weights = manifest.files().get(0);
        InputStream beginning =
                new ByteArrayInputStream(Files.readAllBytes(dir.resolve(weights.path())), 0, PIECE + 77);
        Path copy = standby.uploads.declare(space, manifest, Long.MAX_VALUE).path();
        assertThatThrownBy(() -> standby.uploads.receive(upload, weights.sha256(), weights.bytes(), 0, beginning))
                .hasMessageContaining("interrupted");
        UploadPeers.start(leader.kit.system(), leader.uploads);
        UploadPeers peers = UploadPeers.start(standby.kit.system(), standby.uploads);

        await(() -> {
            peers.fetch(upload);
            return standby.uploads.touch(upload);
        });

        RandomFiles.assertSameFiles(copy.resolve("model"), model);
    }
}

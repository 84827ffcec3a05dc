package org.steelworks.ops.transfer.mirror;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.s3.S3Url;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Block;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredCheckpoint;
import org.steelworks.ops.transfer.mirror.MirrorIndex.StoredFile;
import org.steelworks.ops.transfer.mirror.MirrorIndex.Writer;
import org.steelworks.ops.transfer.mirror.OwnerRule.Decision;

class MirrorRulesTest {
    private static final S3Url URL = S3Url.parse("s3://bucket/run");
    private final MirrorOwnerMarker ownerMarker = new MirrorOwnerMarker(UUID.randomUUID(), null);
    private final Writer firstWriter = writer(ownerMarker, 2, "/run");
    private final MirrorIndex index = MirrorIndex.empty(firstWriter)
            .next(
                    firstWriter,
                    List.of(new StoredFile("ledger.jsonl", 0, List.of(new Block(1, 100, "a")))),
                    List.of(),
                    checkpoints(10));

    private static Writer writer(MirrorOwnerMarker ownerMark, long fence, String dir) {
        return new Writer(ownerMark.owner(), UUID.randomUUID(), fence, "node", dir, "1");
    }

    private static List<StoredCheckpoint> checkpoints(long... steps) {
        return LongStream.of(steps)
                .mapToObj(step -> new StoredCheckpoint(step, step % 10 != 0, 1, 1, "m", false))
                .toList();
    }

    @Test
    void shouldClaimAfterARestartButReclaimOnlyWithAHigherFence() {
        assertThat(OwnerRule.decide(index, firstWriter, ownerMarker, true, 100)).isEqualTo(Decision.WRITE);
        assertThat(OwnerRule.decide(index, writer(ownerMarker, 1, "/run"), ownerMarker, false, 90))
                .isEqualTo(Decision.CLAIM);
        assertThat(OwnerRule.decide(index, writer(ownerMarker, 1, "/run"), ownerMarker, true, 100))
                .isEqualTo(Decision.REFUSE);
        assertThat(OwnerRule.decide(index, writer(ownerMarker, 3, "/run"), ownerMarker, true, 100))
                .isEqualTo(Decision.CLAIM);
    }

    @Test
    void aClonedNodeTakesOnlyAnIdleMirror() {
        Writer clone = new Writer(ownerMarker.owner(), UUID.randomUUID(), 3, "node", "/run", "2");

        assertThat(OwnerRule.decide(index, clone, ownerMarker, false, 100)).isEqualTo(Decision.CLAIM_IF_IDLE);
        assertThat(OwnerRule.decide(index, clone, ownerMarker, true, 100)).isEqualTo(Decision.REFUSE);
    }

    @Test
    void aTokenDoesNotInheritTheMirrorsOfAnEarlierOneWithItsName() {
        JobOwner first = new JobOwner("team", 0, 0, "id-1", true);
        JobOwner namesake = new JobOwner("team", 0, 0, "id-2", true);
        MirrorOwnerMarker otherFolder = MirrorOwnerMarker.restored(index, 10);
        MirrorIndex owned = index.with().token("team").tokenId("id-1").build();
        MirrorIndex released = owned.withTokenId(null);

        assertThat(OwnerRule.mayWrite(owned, first, otherFolder)).isTrue();
        assertThat(OwnerRule.mayWrite(owned, namesake, otherFolder)).isFalse();
        assertThat(OwnerRule.mayWrite(released, first, ownerMarker)).isTrue();
        assertThat(OwnerRule.mayWrite(released, namesake, otherFolder)).isFalse();
    }

    @Test
    void aCopiedOrRestoredFolderMustBeUpToDate() {
        assertThat(OwnerRule.decide(index, writer(ownerMarker, 1, "/copy"), ownerMarker, false, 100))
                .isEqualTo(Decision.CLAIM_IF_IDLE);
        assertThat(OwnerRule.decide(index, writer(ownerMarker, 1, "/copy"), ownerMarker, false, 99))
                .isEqualTo(Decision.REFUSE);

        MirrorOwnerMarker restored = MirrorOwnerMarker.restored(index, 10);
        Writer secondWriter = writer(restored, 1, "/run");
        MirrorIndex newerIndex = index.next(firstWriter, index.files(), List.of(), checkpoints(20));
        assertThat(OwnerRule.decide(index, secondWriter, restored, false, 100)).isEqualTo(Decision.CLAIM_IF_IDLE);
        assertThat(OwnerRule.decide(newerIndex, secondWriter, restored, false, 100))
                .isEqualTo(Decision.REFUSE);
    }

    @Test
    void retentionKeepsPermanentCheckpointsThatTheFolderLacks() {
        assertThat(MirrorRetentionRule.checkpointsToKeep(
                        checkpoints(10, 20, 30, 40, 45, 50, 51, 52), Set.of(10L, 52L), 52, List.of(), 2, 30))
                .extracting(StoredCheckpoint::step)
                .containsExactly(10L, 30L, 40L, 50L, 51L, 52L);
    }

    @Test
    void shouldKeepChapterStartsAndInitialWeightsMissingFromAStandby() {
        assertThat(MirrorRetentionRule.checkpointsToKeep(checkpoints(10, 20, 30), Set.of(30L), 30, List.of(10L), 1, 0))
                .extracting(StoredCheckpoint::step)
                .containsExactly(10L, 30L);

        List<StoredFile> stored =
                List.of(file("start/a", 1), file("start/b", 1), file("start/lost", 1), file("shard-checks.json", 1));
        assertThat(MirrorRetentionRule.filesToKeep(stored, List.of(file("start/a", 2)), Set.of("start/lost")))
                .containsExactly(file("start/a", 2), file("start/b", 1));
    }

    private static StoredFile file(String name, long revision) {
        return new StoredFile(name, 0, List.of(new Block(revision, 1, "a")));
    }

    @Test
    void unverifiedCheckpointsDisplaceNoOthers() {
        assertThat(MirrorRetentionRule.checkpointsToKeep(checkpoints(10, 20, 30, 40), Set.of(), 20, List.of(), 1, 0))
                .extracting(StoredCheckpoint::step)
                .containsExactly(20L, 30L, 40L);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "../x",
                "/x",
                "start/../../x",
                "start//x",
                "start/",
                "start",
                "node/token",
                "run.lock",
                "mirror.owner.json",
                "start/a\\u0000",
                ""
            })
    void shouldRejectAnIndexWithDisallowedPaths(String name) throws IOException {
        String json = new ObjectMapper().writeValueAsString(index);
        assertThat(parse(json)).isEqualTo(index);

        assertThatThrownBy(() -> parse(json.replace("ledger.jsonl", name)))
                .hasMessageContainingAll("s3://bucket/run/mirror.json", "does not belong in a run folder");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "null", "[]", "{\"format\":1", "{\"format\":1}", "{\"format\":2}", "{\"format\":3}"})
    void aDamagedIndexIsRefused(String json) {
        assertThatThrownBy(() -> parse(json)).isInstanceOf(IOException.class).hasMessageContaining("is damaged");
    }

    private static MirrorIndex parse(String json) throws IOException {
        return MirrorStore.parse(json.getBytes(StandardCharsets.UTF_8), URL);
    }
}

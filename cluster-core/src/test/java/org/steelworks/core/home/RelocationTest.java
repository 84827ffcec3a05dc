package org.steelworks.core.home;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.spec.RunKind;

class RelocationTest {
    private static final String JOB = "pretrain-0001";
    private static final String UPLOAD = "uploads/" + "a".repeat(16) + "/" + "b".repeat(32);

    private Path root;

    @BeforeEach
    void resolveLinks(@TempDir Path temporary) throws IOException {
        root = temporary.toRealPath();
    }

    private String at(String name) {
        return root.resolve(name).toString();
    }

    private Path create(String name) throws IOException {
        return Files.createDirectories(root.resolve(name));
    }

    private HomePaths cluster(String name) {
        return HomePaths.of(root.resolve(name + "/node"), root.resolve(name + "/node/jobs"));
    }

    private Relocation moved(String from, String to) {
        return Relocation.ofRecord(List.of(cluster(from)), cluster(to));
    }

    @Test
    void shouldKeepAPathOfTheNodeInItsFolderEvenIfOnlyTheOriginalHasIt() throws IOException {
        create("a/node/jobs/run");

        assertThat(moved("a", "b").path(at("a/node/jobs/run"))).isEqualTo(at("b/node/jobs/run"));
        assertThat(moved("a", "b").path(at("a/node"))).isEqualTo(at("b/node"));
    }

    @Test
    void shouldLeaveOtherPathsAndText() {
        for (String other : List.of(at("a2/node/jobs/run"), at("shards"), "s3://bucket/a", "", "/\0")) {
            assertThat(moved("a", "b").path(other)).isEqualTo(other);
        }
    }

    @Test
    void shouldMoveFilesBesideTheNodeUnlessTheyStayedBehind() throws IOException {
        create("a/left");
        create("a/both");
        create("b/both");

        assertThat(moved("a", "b").path(at("a/left@5"))).isEqualTo(at("a/left@5"));
        assertThat(moved("a", "b").path(at("a/both"))).isEqualTo(at("b/both"));
        assertThat(moved("a", "b").path(at("a/unborn"))).isEqualTo(at("b/unborn"));
    }

    @Test
    void shouldChangeNothingTheSecondTimeInACopyInsideItsOriginal() {
        Relocation inside = moved("a", "a/trial");

        assertThat(inside.path(inside.path(at("a/node/jobs/run")))).isEqualTo(at("a/trial/node/jobs/run"));
    }

    @Test
    void shouldFollowBothSpellingsOfALinkedFolder() throws IOException {
        Files.createSymbolicLink(root.resolve("link"), create("a"));
        Files.createSymbolicLink(create("a/node").resolve("jobs"), create("disk"));
        Files.createSymbolicLink(create("b/node").resolve("jobs"), create("larger"));
        Relocation relocation = moved("link", "b");

        assertThat(relocation.path(at("link/node/jobs/run"))).isEqualTo(at("b/node/jobs/run"));
        assertThat(relocation.path(at("a/node/jobs/run"))).isEqualTo(at("b/node/jobs/run"));
        assertThat(relocation.path(at("disk/run"))).isEqualTo(at("larger/run"));
    }

    @Test
    void shouldFollowAChangedFolderOfJobsOnlyForTheJobsThatWentAlong() throws IOException {
        create("a/node/jobs/left");
        create("disk/taken");
        Relocation relocation =
                Relocation.ofRecord(List.of(cluster("a")), HomePaths.of(root.resolve("a/node"), root.resolve("disk")));

        assertThat(relocation.path(at("a/node/jobs/left"))).isEqualTo(at("a/node/jobs/left"));
        assertThat(relocation.path(at("a/node/jobs/taken"))).isEqualTo(at("disk/taken"));
    }

    @Test
    void shouldChangeOnlyWholeQuotedPaths() {
        String text = "# \"%1$s/x\"\ntrain: [{path: \"%2$s/x\", weight: 1.0}]\nsystem: \"see \\\"%1$s/x\\\"\"\n";

        assertThat(moved("a", "$1 \"é\"").text(text.formatted(at("a/node"), at("a/node"))))
                .isEqualTo(text.formatted(at("a/node"), at("$1 \\\"é\\\"/node")));
    }

    @Test
    void shouldLeaveAFileOfTheOriginalThatACopyWasGivenLater() throws IOException {
        create("a/node/jobs/later");
        Relocation relocation = Relocation.ofFolder(JobHome.ofEarlierRelease(cluster("b"), List.of(cluster("a"))));

        assertThat(relocation.path(at("a/node/jobs/later"))).isEqualTo(at("a/node/jobs/later"));
    }

    private List<HomePaths> inferred(String dir, String recipe) {
        JobFolder job = new JobFolder(new JobId(JOB), root.resolve(dir), recipe, RunKind.PRETRAIN, false, false);
        return EarlierHomes.infer(List.of(job), cluster("b"));
    }

    @Test
    void shouldInferTheEarlierPlaceFromADefaultFolderOrAnUpload() throws IOException {
        assertThat(inferred("a/node/jobs/" + JOB, "")).containsExactly(cluster("a"));
        assertThat(inferred("own", "path: \"" + at("a/node/jobs/" + UPLOAD) + "/shards\""))
                .containsExactly(cluster("a"));
        assertThat(inferred("b/node/jobs/" + JOB, "")).isEmpty();

        create("a/node/jobs/" + JOB);
        Files.createFile(root.resolve("a/node/journal.mv.db"));
        create("b/node");
        assertThat(inferred("a/node/jobs/" + JOB, "")).as("an incomplete copy").containsExactly(cluster("a"));
    }

    @Test
    void shouldNotTakeAUsersOwnFolderForAnEarlierPlace() throws IOException {
        create("mine/jobs/" + JOB);

        assertThat(inferred("mine/jobs/" + JOB, "")).isEmpty();
        assertThat(inferred("unmounted/jobs/" + JOB, "")).isEmpty();
    }
}

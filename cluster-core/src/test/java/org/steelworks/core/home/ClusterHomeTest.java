package org.steelworks.core.home;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;

class ClusterHomeTest {
    private Path root;
    private Path run;

    @BeforeEach
    void createCluster(@TempDir Path temporary) throws IOException {
        root = temporary.toRealPath();
        run = Files.createDirectories(root.resolve("run"));
        Files.writeString(Files.createDirectories(node("a").resolve(".witness")).resolve("cluster-id"), "one");
    }

    private Path node(String cluster) {
        return root.resolve(cluster).resolve("node");
    }

    private ClusterHome start(String cluster) throws IOException {
        return start(cluster, node(cluster).resolve("jobs"));
    }

    private ClusterHome start(String cluster, Path jobs) throws IOException {
        Database own = new Database(Database.Kind.H2, "jdbc:h2:file:" + node(cluster), "", "", 1, null);
        ClusterHome home = ClusterHome.open(node(cluster), jobs, own);
        home.record();
        return home;
    }

    private void copy(String from, String to) throws IOException {
        try (Stream<Path> all = Files.walk(root.resolve(from))) {
            for (Path path : all.toList()) {
                Files.copy(
                        path, root.resolve(to).resolve(root.resolve(from).relativize(path)), LinkOption.NOFOLLOW_LINKS);
            }
        }
    }

    private void move(String from, String to) throws IOException {
        Files.move(root.resolve(from), root.resolve(to));
    }

    private Path usedDisk() throws IOException {
        Files.createDirectories(root.resolve("disk/pretrain-0001"));
        return root.resolve("disk");
    }

    @Test
    void shouldKeepItsRunsAfterAMoveEvenIfALinkOrAnotherClusterTakesTheOldPlace() throws IOException {
        ClusterHome first = start("a");
        first.claim(run);
        move("a", "b");
        Files.createSymbolicLink(root.resolve("a"), root.resolve("b"));
        assertThat(start("b").otherOwner(run, true)).isEmpty();

        move("b", "c");
        Files.writeString(Files.createDirectories(node("b").resolve(".witness")).resolve("cluster-id"), "two");
        ClusterHome moved = start("c");

        assertThat(moved.id()).isEqualTo(first.id());
        assertThat(moved.otherOwner(run, true)).isEmpty();
    }

    @Test
    void shouldLeaveOutsideRunsToTheOriginalUntilTheOperatorTakesThemOver() throws IOException {
        String id = start("a").id();
        copy("a", "b");
        ClusterHome copy = start("b");

        assertThat(copy.id()).isNotEqualTo(id);
        assertThat(copy.otherOwner(run, true)).contains(node("a"));
        assertThat(copy.otherOwner(node("a").resolve("jobs/x"), false)).contains(node("a"));
        assertThat(copy.otherOwner(run, false)).isEmpty();
        assertThat(copy.otherOwner(root.resolve("b/own"), true)).isEmpty();

        move("a", "retired");
        assertThat(start("b").otherOwner(run, true)).isPresent();
        Files.delete(copy.copyFile());
        assertThat(copy.otherOwner(run, true)).isEmpty();

        copy.claim(run);
        assertThat(start("retired").otherOwner(run.resolve("checkpoints"), true))
                .contains(node("b"));
    }

    @Test
    void shouldFindAnOriginalThatHasMovedSinceTheCopy() throws IOException {
        start("a").claim(run);
        copy("a", "b");
        move("a", "c");
        start("c").claim(run);
        ClusterHome copy = start("b");
        copy.claim(run);

        assertThat(copy.otherOwner(run, true)).contains(node("c"));
    }

    @Test
    void shouldCountASingleLinkedRunAsOutside() throws IOException {
        Files.createSymbolicLink(
                Files.createDirectories(node("a").resolve("jobs")).resolve("x"), run);
        start("a");
        copy("a", "b");

        assertThat(start("b").otherOwner(node("b").resolve("jobs/x"), true)).contains(node("a"));
    }

    @Test
    void shouldRefuseACopyOfALinkToTheJobsUntilTheOriginalIsGone() throws IOException {
        Path disk = usedDisk();
        Files.createSymbolicLink(node("a").resolve("jobs"), disk);
        start("a");
        copy("a", "b");

        assertThatThrownBy(() -> start("b")).hasMessageContainingAll("is a copy", disk.toString(), "rename or delete");
        move("a", "retired");
        assertThat(start("b").original()).isEmpty();
        assertThatThrownBy(() -> start("retired")).hasMessageContaining("the cluster in " + node("b"));
    }

    @Test
    void shouldStartACopyOnlyWithItsOwnCopyOfAnOutsideFolderOfJobs() throws IOException {
        Path disk = usedDisk();
        start("a", disk);
        copy("a", "b");
        copy("disk", "other");

        assertThatThrownBy(() -> start("b", disk)).hasMessageContaining("steel.jobs.dir");
        assertThat(start("b", root.resolve("other")).otherOwner(root.resolve("other/pretrain-0001"), true))
                .isEmpty();
        assertThatThrownBy(() -> start("b", disk)).hasMessageContaining("copy-of");
    }

    @Test
    void shouldRefuseACopyThatWouldUseTheSameDatabase() throws IOException {
        Database shared = new Database(Database.Kind.POSTGRESQL, "jdbc:postgresql://127.0.0.1/s", "", "", 1, null);
        ClusterHome.open(node("a"), node("a").resolve("jobs"), shared).record();
        copy("a", "b");

        assertThatThrownBy(() -> ClusterHome.open(node("b"), node("b").resolve("jobs"), shared))
                .hasMessageContainingAll("is a copy", "steel.jobs.database");
    }

    @Test
    void shouldRecogniseACopyThatWasMadeUnderAnEarlierRelease() throws IOException {
        copy("a", "b");
        ClusterHome copy = start("b");
        copy.noteEarlierPlaces(List.of(HomePaths.of(node("gone"), root), HomePaths.of(node("a"), root)));

        assertThat(copy.original()).contains(node("a"));
    }

    @Test
    void shouldNoticeThatItsFolderOfJobsIsNotMounted() throws IOException {
        Path disk = root.resolve("disk");
        assertThat(ClusterHome.hasLostJobsFolder(node("a"), disk)).isFalse();
        start("a", usedDisk());
        assertThat(ClusterHome.hasLostJobsFolder(node("a"), disk)).isFalse();

        move("disk", "away");
        start("a", Files.createDirectory(disk));

        assertThat(ClusterHome.hasLostJobsFolder(node("a"), disk)).isTrue();
        assertThat(disk).isEmptyDirectory();
    }

    @Test
    void shouldNameARecordThatItCannotRead() throws IOException {
        for (String text :
                List.of("", "null", "{}", "{\"format\": 5, \"id\": \"x\", \"paths\": {}, \"database\": \"\"}")) {
            Files.writeString(node("a").resolve("home.json"), text);
            assertThatThrownBy(() -> start("a")).hasMessageContaining("home.json is damaged");
        }
        Files.writeString(node("a").resolve("home.json"), "{\"format\": 6}");
        assertThatThrownBy(() -> start("a")).hasMessageContaining("newer release");
    }
}

package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.protocol.WireProtocol;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.lab.Lab;
import org.steelworks.ops.lab.drill.DrillRun;

/**
 * Tests a rolling upgrade of two simulated machines over SSH during training.
 *
 * <p>The machines start on the current build by default. {@code -Dsteel.upgrade.from} selects a commit to build
 * instead, or the path of a built checkout. {@link HostsSystemTest} is the fast counterpart, without training.
 */
@Tag("long")
@Faults({33, 34})
@Timeout(1800)
@Tag("needs-root")
class UpgradeSystemTest {
    private static final String OLD_REVISION = System.getProperty("steel.upgrade.from", "");
    private static final String INVENTORY =
            """
            directory: %s
            start: cd "$dir" && { setsid current/steel node --config node.json </dev/null >>node.log 2>&1 & echo $! >pid; }
            stop: kill $(cat "$dir/pid") && while eval "$running"; do sleep 0.1; done
            running: grep -qs . /proc/$(cat "$dir/pid")/cmdline && test -s "$dir/pid"
            ssh: %s
            hosts:
              machine-2: {address: 2@127.0.0.1}
              machine-1: {address: 1@127.0.0.1}
            """;

    @TempDir
    private Path dir;

    @Test
    void shouldStayBitExactAcrossARollingUpgrade() throws Exception {
        List<String> currentCommand =
                SteelProcess.builder(LabRun.SMALL_JVM_FLAGS, List.of()).command();
        List<String> oldCommand = OLD_REVISION.isEmpty() ? currentCommand : buildRevision(OLD_REVISION);
        writeRelease(dir.resolve("steelworks-new"), currentCommand);
        List<String> otherCluster = new ArrayList<>(LabRun.SMALL_JVM_FLAGS);
        otherCluster.add("-Dsteel.cluster.name=other");
        writeRelease(
                dir.resolve("steelworks-lost"),
                SteelProcess.builder(otherCluster, List.of()).command());
        shell("for name in new lost; do tar czf steelworks-$name.tar.gz steelworks-$name; done");
        shell("\"$@\" version", oldCommand.toArray(String[]::new));
        boolean sameProtocol = Files.readAllLines(dir.resolve("said")).contains("protocol " + WireProtocol.version());
        try (Lab lab = new Lab(dir.resolve("machines"));
                SshMachine ssh = new SshMachine(dir, (user, shell) -> lab.wrapCommand(Integer.parseInt(user), shell))) {
            CertificateAuthority authority = CertificateAuthority.create(dir.resolve("certificates"));
            install(lab, authority, oldCommand, "control", "data", "gpu");
            install(lab, authority, oldCommand, "gpu");
            Path inventory =
                    Files.writeString(dir.resolve("hosts.yaml"), INVENTORY.formatted(lab.localFolder(), ssh.options()));
            hosts("start", inventory);
            Path recipe = DrillRun.write(lab.folder(1).resolve("drill"), LabRun.HIDDEN_SIZE);
            TrainedRun trained = new TrainedRun(lab.folder(1).resolve("run"));
            WatchedRun run = new WatchedRun(List.of(trained));
            Path log = lab.folder(1).resolve("node.log");
            run.pollUntil(
                    "it serves",
                    () -> Files.exists(log) && Files.readString(log).contains("Token"));
            String requireTwoWorkers = "cluster.workers.min=2";
            run.pollUntil(
                    "it takes the job",
                    () -> steel(
                            lab, "submit", recipe, "--dir", trained.dir(), "--key", "k", "--set", requireTwoWorkers));
            run.awaitSteadyTraining(2);

            CliRun failedUpgrade = CliRun.of(
                    "hosts", "upgrade", inventory, "--archive", dir.resolve("steelworks-lost.tar.gz"), "--wait", 30);
            assertThat(failedUpgrade.exitCode()).as(failedUpgrade.out()).isEqualTo(1);
            assertThat(failedUpgrade.out())
                    .contains("machine-2: steelworks-lost did not come up (the node has not joined a cluster yet)")
                    .doesNotContain("machine-1");
            run.pollUntil("what was trained meanwhile is seen", () -> run.step() >= trained.steps());
            run.awaitSteadyTraining(2);

            run.markFault();
            assertThat(hosts("upgrade", inventory, "--archive", dir.resolve("steelworks-new.tar.gz")))
                    .contains("machine-1: runs steelworks-new; the node is a member")
                    .contains("machine-2: runs steelworks-new; the node "
                            + (sameProtocol ? "is a member" : "waits until"));
            run.pollUntil("what was trained meanwhile is seen", () -> run.step() >= trained.steps());
            run.awaitSteadyTraining(2);

            assertThat(steel(lab, "stop", "pretrain-0001")).isTrue();
            run.pollUntil("it ends", trained::stopped);
            int steps = (int) trained.steps();
            trained.assertSameAs(TrainedRun.reference(recipe, dir.resolve("calm"), steps), steps);
        }
    }

    private List<String> buildRevision(String revision) throws Exception {
        if (revision.startsWith("/")) {
            return List.of(Path.of(revision, "steel").toString());
        }
        shell(
                "mkdir old && git -C \"$1\" archive \"$2\" | tar x -C old && old/steel version",
                System.getProperty("steel.home"),
                revision);
        return List.of(dir.resolve("old/steel").toString());
    }

    /** Creates a release folder whose {@code steel} script runs the given command. */
    private static void writeRelease(Path folder, List<String> command) throws IOException {
        String quotedCommand = command.stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
        Path steel = Files.createDirectories(folder).resolve("steel");
        Files.writeString(steel, "#!/bin/sh\nexport XDG_CONFIG_HOME=\"$PWD\"\nexec " + quotedCommand + " \"$@\"\n");
        assertThat(steel.toFile().setExecutable(true)).isTrue();
    }

    /** Adds a machine with a release installed. Uses only settings that every multi-machine release supports. */
    private static void install(Lab lab, CertificateAuthority authority, List<String> command, String... roles)
            throws IOException {
        int machine = lab.add();
        Path folder = lab.folder(machine);
        writeRelease(folder.resolve("steelworks-old"), command);
        Files.createSymbolicLink(folder.resolve("current"), Path.of("steelworks-old"));
        List<String> seeds = List.of(lab.address(1) + ":7701");
        Path settings = JoinBundle.issue(
                        authority, "machine-" + machine, lab.address(machine), 7701, 0, List.of(roles), seeds, null)
                .unpack(folder, 1, false);
        Files.writeString(
                folder.resolve("node.json"),
                ConfigFactory.parseFile(settings.toFile())
                        .withoutPath("steel.node.data-port")
                        .withoutPath("steel.aeron")
                        .root()
                        .render(ConfigRenderOptions.concise()));
    }

    private static String hosts(Object... arguments) {
        CliRun hosts = CliRun.of(
                Stream.concat(Stream.of("hosts"), Stream.of(arguments)).toArray());
        assertThat(hosts.exitCode()).as(hosts.out() + hosts.err()).isZero();
        return hosts.out();
    }

    /** Runs a command on the first machine with its current release. Returns whether it succeeded. */
    private boolean steel(Lab lab, Object... arguments) throws Exception {
        ProcessBuilder steel = new ProcessBuilder("current/steel");
        Stream.of(arguments).map(String::valueOf).forEach(steel.command()::add);
        steel.command().addAll(List.of("--token-file", "state/token"));
        return succeeds(lab.wrapCommand(1, steel));
    }

    private void shell(String script, String... arguments) throws Exception {
        ProcessBuilder shell = new ProcessBuilder("sh", "-c", script, "sh").directory(dir.toFile());
        shell.command().addAll(List.of(arguments));
        assertThat(succeeds(shell)).as(Files.readString(dir.resolve("said"))).isTrue();
    }

    private boolean succeeds(ProcessBuilder command) throws Exception {
        return command.redirectErrorStream(true)
                        .redirectOutput(dir.resolve("said").toFile())
                        .start()
                        .waitFor()
                == 0;
    }
}

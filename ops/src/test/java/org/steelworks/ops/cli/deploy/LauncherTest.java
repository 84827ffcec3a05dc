package org.steelworks.ops.cli.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the JVM flags that the {@code steel} launcher script chooses. A fake /proc reports 24 GiB of memory, and a stub
 * {@code java} prints its arguments.
 */
@Timeout(60)
class LauncherTest {
    private final Map<String, String> environment = new HashMap<>();

    @TempDir
    Path temporary;

    private Path dir;
    private List<String> commandPrefix = List.of();

    @BeforeEach
    void install() throws IOException {
        dir = temporary.toRealPath();
        String launcher = Files.readString(Path.of(System.getProperty("steel.home"), "steel"));
        write(
                "steel",
                launcher.replace("/proc/", dir + "/proc/")
                        .replace("/sys/", dir + "/sys/")
                        .replace("/usr/local/", dir + "/usr/local/"));
        write("lib/classpath", "@/classpath");
        write("lib/archives/place", dir + "/lib " + dir + "/jdk");
        write("jdk/release", "JAVA_VERSION=\"25.0.1\"\n");
        writeExecutable("jdk/bin/java", "printf '%s\\n' \"$@\"");
        writeExecutable("bin/id", "echo steel");
        write("proc/meminfo", "MemTotal:       25165824 kB\n");
    }

    private Path write(String name, String text) throws IOException {
        Path file = dir.resolve(name);
        Files.createDirectories(file.getParent());
        return Files.writeString(file, text);
    }

    private void writeExecutable(String name, String script) throws IOException {
        assertThat(write(name, "#!/bin/sh\n" + script + "\n").toFile().setExecutable(true))
                .isTrue();
    }

    private Process start(int cores, String command) throws Exception {
        // mimics coreutils' nproc, which honours OMP_NUM_THREADS
        writeExecutable("bin/nproc", "echo ${OMP_NUM_THREADS:-" + cores + "}");
        ProcessBuilder builder = new ProcessBuilder("sh", dir.resolve("steel").toString(), command);
        builder.command().addAll(0, commandPrefix);
        builder.environment().clear();
        builder.environment().put("PATH", dir.resolve("bin") + ":" + System.getenv("PATH"));
        builder.environment().put("STEEL_JAVA_HOME", dir.resolve("jdk").toString());
        builder.environment().putAll(environment);
        return builder.start();
    }

    private String refusal() throws Exception {
        Process process = start(2, "version");
        assertThat(process.getInputStream()).isEmpty();
        String message = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).isEqualTo(1);
        return message;
    }

    private List<String> jvmFlags(int cores, String command) throws Exception {
        Process process = start(cores, command);
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.getErrorStream()).isEmpty();
        assertThat(process.waitFor()).isZero();
        return out.lines().toList();
    }

    @Test
    void shouldNameAContainerOnMacOsAndWslOnWindows() throws Exception {
        writeExecutable("bin/uname", "echo Darwin");
        assertThat(refusal()).contains("this is macOS", "container").doesNotContain("WSL");
        for (String system : List.of("MINGW64_NT-10.0-22631", "MSYS_NT-10.0", "CYGWIN_NT-10.0")) {
            writeExecutable("bin/uname", "echo " + system);
            assertThat(refusal()).contains("this is Windows", "WSL 2");
        }
    }

    @Test
    void shouldRefuseTheArchiveOfAnotherArchitectureUnlessLibtorchIsGiven() throws Exception {
        Path jar = write("lib/pytorch-native-cpu-2.7.1-linux-aarch64.jar", "");
        write("lib/classpath", "@/" + jar.getFileName());
        write("jdk/release", "JAVA_VERSION=\"25.0.1\"\nOS_ARCH=\"aarch64\"\n");
        assertThat(jvmFlags(2, "version")).contains(jar.toString());

        write("jdk/release", "JAVA_VERSION=\"25.0.1\"\nOS_ARCH=\"x86_64\"\n");
        assertThat(refusal()).contains("built for aarch64", "use the linux-x86_64 archive");

        environment.put("PYTORCH_LIBRARY_PATH", "/opt/torch/lib");
        assertThat(jvmFlags(2, "version")).contains(jar.toString());
    }

    @Test
    void shouldHideTheVariablesThatWouldChangeLibtorchOrItsProducts() throws Exception {
        writeExecutable("jdk/bin/java", "env");
        environment.putAll(Map.of(
                "PYTORCH_VERSION", "2.11.0", "CUBLAS_WORKSPACE_CONFIG", ":16:8", "PYTORCH_TUNABLEOP_ENABLED", "1"));
        assertThat(jvmFlags(2, "version"))
                .contains("NVIDIA_TF32_OVERRIDE=0")
                .noneMatch(variable -> variable.matches("(PYTORCH|CUBLAS)_.*"));

        environment.put("PYTORCH_LIBRARY_PATH", "/opt/torch/lib");
        assertThat(jvmFlags(2, "version")).contains("PYTORCH_VERSION=2.11.0");
    }

    @Test
    void shouldSearchTheFolderInWhichGkeMountsTheDriver() throws Exception {
        writeExecutable("jdk/bin/java", "echo \"$LD_LIBRARY_PATH\" | tr : '\\n'");
        String driver =
                write("usr/local/nvidia/lib64/libcuda.so.1", "").getParent().toString();
        assertThat(jvmFlags(2, "node")).containsExactly(driver);

        environment.put("LD_LIBRARY_PATH", "/own");
        assertThat(jvmFlags(2, "node")).endsWith("/own", driver);
    }

    @Test
    void shouldKeepHeapsSmallOnOneOrTwoCores() throws Exception {
        for (int cores = 1; cores <= 2; cores++) {
            assertThat(jvmFlags(cores, "prepare")).contains("-Xmn64m", "-Xms128m", "-Xmx8192m");
            assertThat(jvmFlags(cores, "pack")).contains("-XX:+UseSerialGC", "-Xmn16m", "-Xmx8192m");
            assertThat(jvmFlags(cores, "tokenize")).contains("-XX:+UseSerialGC", "-Xmn8m", "-Xms24m");
        }
    }

    @Test
    void shouldIgnoreOmpNumThreadsWhenCountingCores() throws Exception {
        assertThat(jvmFlags(64, "prepare")).contains("-Xmn2048m");
        environment.put("OMP_NUM_THREADS", "1");
        assertThat(jvmFlags(64, "pack")).contains("-XX:+UseParallelGC", "-Xmn512m");
    }

    @Test
    void shouldRespectAUserDefinedMaxHeap() throws Exception {
        environment.put("STEEL_JVM_FLAGS", "-Xmx128m");

        assertThat(jvmFlags(64, "prepare")).contains("-Xmn64m");
        assertThat(jvmFlags(64, "tokenize")).contains("-Xmn8m", "-Xms24m");
    }

    @Test
    void shouldObeyParentCgroupLimits() throws Exception {
        write("proc/self/cgroup", "0::/job/step\n");
        write("sys/fs/cgroup/job/step/memory.max", "max\n");
        write("sys/fs/cgroup/job/step/cpu.max", "max 100000\n");
        write("sys/fs/cgroup/job/memory.max", (6L << 30) + "\n");
        write("sys/fs/cgroup/job/cpu.max", "350000 100000\n");

        assertThat(jvmFlags(64, "prepare")).contains("-Xmx2048m", "-Xmn128m", "-XX:MaxDirectMemorySize=5529m");
    }

    @Test
    void shouldAllowNativeAccess() throws Exception {
        assertThat(jvmFlags(2, "version"))
                .contains("--sun-misc-unsafe-memory-access=allow", "--enable-native-access=ALL-UNNAMED");
    }

    @Test
    void shouldRefuseAJavaOlderThan25() throws Exception {
        write("jdk/release", "JAVA_VERSION=\"21.0.4\"\n");
        writeExecutable("bin/java", "exit 1");
        String launcher = Files.readString(dir.resolve("steel"));
        write("steel", launcher.replace("/usr/lib/jvm/", dir + "/jvm/").replace("/opt/", dir + "/opt/"));

        assertThat(refusal()).contains("no Java 25 or newer was found", "openjdk-25-jre-headless");
    }

    @Test
    void shouldUseTheCdsArchivesOfAReadOnlyInstallation() throws Exception {
        Path archive = write("lib/archives/node.jsa", "");
        assertThat(dir.resolve("lib").toFile().setWritable(false, false)).isTrue();
        environment.put("HOME", dir.resolve("home").toString());
        if (Files.isWritable(dir.resolve("lib"))) {
            // root ignores file permissions unless it drops this capability
            commandPrefix = List.of("setpriv", "--bounding-set=-dac_override");
        }

        assertThat(jvmFlags(2, "node")).contains("-XX:SharedArchiveFile=" + archive);
        assertThat(dir.resolve("home")).doesNotExist();
    }

    /** A container sees the host's path of its cgroup, and has that cgroup mounted as the root. */
    @Test
    void shouldObeyCgroupV1LimitsInAContainer() throws Exception {
        write("proc/self/cgroup", "4:memory:/docker/a1\n3:cpuset:/\n2:cpu,cpuacct:/docker/a1\n0::/\n");
        write("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
        assertThat(jvmFlags(64, "pack")).contains("-Xmx8192m", "-Xmn512m");

        write("sys/fs/cgroup/memory/memory.limit_in_bytes", (3L << 30) + "\n");
        write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "400000\n");
        assertThat(jvmFlags(64, "pack")).contains("-Xmx1024m", "-Xmn32m");
    }

    @Test
    void shouldTellTheJvmAboutTheCpuQuotaOfAParentCgroup() throws Exception {
        write("proc/self/cgroup", "0::/job/step\n");
        assertThat(jvmFlags(64, "node")).noneMatch(flag -> flag.contains("ActiveProcessorCount"));

        write("sys/fs/cgroup/job/cpu.max", "350000 100000\n");
        assertThat(jvmFlags(64, "node")).contains("-XX:ActiveProcessorCount=4");
    }

    @Test
    void shouldTurnOnAvx512WhereTheJvmWouldNot() throws Exception {
        write("jdk/release", Files.readString(dir.resolve("jdk/release")) + "\nOS_ARCH=\"x86_64\"\n");
        String cpu = "model\t\t: %d\nmodel name\t: Xeon\nflags\t\t: avx2 %s\n\n";

        write("proc/cpuinfo", cpu.formatted(85, "avx512f avx512vl").repeat(2));
        assertThat(jvmFlags(2, "serve")).contains("-XX:UseAVX=3");

        write("proc/cpuinfo", cpu.formatted(85, "fma"));
        assertThat(jvmFlags(2, "serve")).noneMatch(flag -> flag.contains("UseAVX"));

        write("proc/cpuinfo", cpu.formatted(143, "avx512f avx512vl"));
        assertThat(jvmFlags(2, "serve")).noneMatch(flag -> flag.contains("UseAVX"));
    }

    private void removePasswdEntry() throws IOException {
        writeExecutable("bin/id", "echo 54321; [ \"$1\" = -u ]");
        environment.put("TMPDIR", dir.toString());
    }

    @Test
    void shouldPassHomeToEveryJvmOfAUserWithoutAPasswdEntry() throws Exception {
        Path home = dir.resolve("my home");
        environment.put("HOME", home.toString());
        assertThat(jvmFlags(2, "version")).noneMatch(flag -> flag.contains("user.home"));

        removePasswdEntry();
        Files.delete(dir.resolve("lib/archives/place"));
        writeExecutable("jdk/bin/java", "echo \"$*\" >>'" + dir.resolve("calls") + "'");
        assertThat(start(2, "version").waitFor()).isZero();

        assertThat(Files.readAllLines(dir.resolve("calls")))
                .as("three class archives and the command")
                .hasSize(4)
                .allMatch(call -> call.contains("-Duser.home=" + home + " "));
    }

    @Test
    void shouldUseAPrivateFolderForAUserWithoutAPasswdEntryOrAWritableHome() throws Exception {
        removePasswdEntry();
        Path substitute = dir.resolve("steelworks-54321");
        assertThat(jvmFlags(2, "version")).contains("-Duser.home=" + substitute);
        assertThat(Files.getPosixFilePermissions(substitute)).isEqualTo(PosixFilePermissions.fromString("rwx------"));

        environment.put("HOME", write("file", "").resolve("home").toString());
        assertThat(jvmFlags(2, "version")).contains("-Duser.home=" + substitute);

        Files.delete(substitute);
        Files.createSymbolicLink(substitute, dir);
        assertThat(refusal()).contains(substitute.toString(), "set HOME");
    }

    private String commit() throws Exception {
        return jvmFlags(2, "version").stream()
                .filter(flag -> flag.startsWith("-Dsteel.commit="))
                .findFirst()
                .orElseThrow()
                .substring("-Dsteel.commit=".length());
    }

    @Test
    void shouldPassTheCommitThatAnArchiveRecords() throws Exception {
        assertThat(commit()).isEqualTo("unknown");
        write("lib/commit", "0123456789ab-modified\n");
        assertThat(commit()).isEqualTo("0123456789ab-modified");
    }

    /** Turns the installation into a checkout whose sources are built. */
    private void becomeCheckout() throws IOException {
        Files.delete(dir.resolve("lib/classpath"));
        writeExecutable("jdk/bin/javac", "");
        writeExecutable("bin/find", "");
        writeExecutable("bin/cksum", "cat >/dev/null; echo sum");
        write(".steel/build", "sum sum\n");
        write(".steel/builds/sum/classpath", "@/classpath");
        write(".steel/builds/sum/archives/place", dir + "/.steel/builds/sum " + dir + "/jdk");
    }

    private String git(String... arguments) throws Exception {
        ProcessBuilder builder = new ProcessBuilder("git", "-c", "user.name=a", "-c", "user.email=a@example.org");
        builder.command().addAll(List.of(arguments));
        builder.environment().keySet().retainAll(List.of("PATH"));
        Process process =
                builder.directory(dir.toFile()).redirectErrorStream(true).start();
        String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(out).isZero();
        return out;
    }

    private String commitSources() throws Exception {
        write("ops/src/main/A.java", "");
        Files.copy(Path.of(System.getProperty("steel.home"), ".gitattributes"), dir.resolve(".gitattributes"));
        git("init");
        git("add", "steel", "ops", ".gitattributes");
        git("commit", "-m", "first");
        return git("rev-parse", "HEAD").substring(0, 12);
    }

    @Test
    void shouldPassTheCommitOfACloneAndSayIfItIsModified() throws Exception {
        becomeCheckout();
        String head = commitSources();
        write("my-recipe.yaml", "");
        assertThat(commit()).isEqualTo(head);

        Path added = write("ops/src/main/extra/B.java", "");
        assertThat(commit()).isEqualTo(head + "-modified");
        Files.delete(added);
        write("ops/src/main/A.java", "class A {}");
        assertThat(commit()).isEqualTo(head + "-modified");

        git("commit", "-am", "second");
        assertThat(commit()).isEqualTo(git("rev-parse", "HEAD").substring(0, 12));
    }

    @Test
    void shouldFindTheCommitWithoutGit() throws Exception {
        becomeCheckout();
        assertThat(commit()).isEqualTo("unknown");
        String unchecked = commitSources() + "-unchecked";
        writeExecutable("bin/git", "echo 'git: not found' >&2; exit 127");

        assertThat(commit()).isEqualTo(unchecked);
        git("pack-refs", "--all");
        assertThat(commit()).isEqualTo(unchecked);
        git("checkout", "--detach");
        assertThat(commit()).isEqualTo(unchecked);

        git("archive", "-o", "source.tar", "HEAD");
        Files.move(dir.resolve(".git"), dir.resolve("removed"));
        assertThat(new ProcessBuilder("tar", "xf", "source.tar")
                        .directory(dir.toFile())
                        .start()
                        .waitFor())
                .isZero();
        assertThat(commit()).isEqualTo(unchecked);
    }
}

package org.steelworks.ops.node.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.JournalSchema;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.job.JobSettings;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.node.http.Tokens;
import org.steelworks.ops.platform.health.ExclusionMark;

/** Checks with strace that a node's changes, and the folder entries that lead to them, are flushed when a call returns. */
@Tag("needs-strace")
class DurableWritesTest {
    private static final Pattern CALL = Pattern.compile("\\d+ +(\\w+)\\((.*)");
    private static final Pattern DESCRIPTOR = Pattern.compile("\\d+<([^>]*)>");
    private static final Pattern QUOTED = Pattern.compile("\"([^\"]*)\"");
    /** The journal's reserve and H2's log hold nothing that is acknowledged. */
    private static final Pattern SCRATCH = Pattern.compile("\\.reserve|\\.trace\\.db");

    private static final String DONE = "done ";

    @TempDir
    Path temp;

    /** The traced process. It prints a line after each change. */
    static final class Changes {
        private Changes() {}

        public static void main(String[] arguments) throws Exception {
            Path root = Path.of(arguments[0]);
            Path node = root.resolve("cluster/node");
            Tokens.open(node, Clock.systemUTC(), new SecureRandom());
            done("token");
            Database database = JobSettings.from(ConfigFactory.load(), node).database();
            // This connection keeps H2 from closing the file, which flushes it.
            try (Connection open = DriverManager.getConnection(database.url(), database.user(), database.password())) {
                JournalSchema.ensure(database);
                done("database");
            }
            ExclusionMark exclusion = new ExclusionMark(root.resolve("second/node"), 0);
            exclusion.write(new Exclusion(Reason.plain("wrong"), true, 0));
            done("exclusion");
            exclusion.write(null);
            done("readmission");
            DrainMark drain = new DrainMark(root.resolve("third/node"));
            drain.set(true);
            done("drain");
            drain.set(false);
            done("end of the drain");
            CertificateAuthority.create(root.resolve("keys/authority"));
            done("authority");
        }

        private static void done(String change) {
            System.out.println(DONE + change);
        }
    }

    @Test
    void shouldFlushEveryChangeBeforeItIsAcknowledged() throws Exception {
        Path root = Files.createDirectory(temp.resolve("disk")).toRealPath();
        Path trace = temp.resolve("trace");
        Path log = temp.resolve("log");
        Process process = new ProcessBuilder(
                        "strace",
                        "-f",
                        "--seccomp-bpf",
                        "-z",
                        "-y",
                        "-o",
                        trace.toString(),
                        "-e",
                        "trace=/^(openat|mkdir|rename|unlink|write$|pwrite64|fsync|fdatasync)",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Changes.class.getName(),
                        root.toString())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(process.waitFor(3, TimeUnit.MINUTES)).isTrue();
            assertThat(process.exitValue()).as(Files.readString(log)).isZero();
        } finally {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }

        Map<String, Set<Path>> unflushed = new LinkedHashMap<>();
        PageCache cache = new PageCache();
        for (String line : Files.readAllLines(trace)) {
            Matcher call = CALL.matcher(line);
            if (line.contains("\"" + DONE)) {
                if (cache.flushes == 0) {
                    cache.dirty.add(root);
                }
                unflushed.put(paths(QUOTED, line).get(0).toString(), cache.dirty);
                cache = new PageCache();
            } else if (call.matches()
                    && line.contains(root.toString())
                    && !SCRATCH.matcher(line).find()) {
                cache.apply(call.group(1), call.group(2));
            }
        }
        assertThat(unflushed)
                .hasSize(7)
                .allSatisfy((change, paths) -> assertThat(paths).as(change).isEmpty());
    }

    private static List<Path> paths(Pattern pattern, String text) {
        return pattern.matcher(text)
                .results()
                .map(found -> Path.of(found.group(1)))
                .toList();
    }

    /** The files and folders that were changed and not flushed. */
    private static final class PageCache {
        private final Set<Path> dirty = new TreeSet<>();
        private int flushes;

        void apply(String call, String arguments) {
            if (call.endsWith("sync")) {
                dirty.remove(paths(DESCRIPTOR, arguments).get(0));
                flushes++;
            } else if (call.contains("write")) {
                dirty.add(paths(DESCRIPTOR, arguments).get(0));
            } else if (!call.equals("openat") || arguments.contains("O_CREAT")) {
                List<Path> entries = paths(QUOTED, arguments);
                if (call.startsWith("rename")) {
                    assertThat(dirty)
                            .as("a file is flushed before it is renamed")
                            .doesNotContain(entries.get(0));
                }
                entries.forEach(entry -> dirty.add(entry.getParent()));
            }
        }
    }
}

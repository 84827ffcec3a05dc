package org.steelworks.ops.remote.s3;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Disk;
import org.steelworks.core.s3.S3Url;

/** A SeaweedFS server on loopback, without telemetry. All tests of a JVM share it, and it ends with the JVM. */
public final class S3Server {
    public static final String KEY_ID = "STEELTESTKEYID";
    public static final String SECRET = "only-for-the-loopback-server";

    /** The smallest part that S3 accepts. */
    static final int PART_BYTES = 5 << 20;

    private static final AtomicReference<S3Server> SHARED = new AtomicReference<>();

    private final AtomicInteger buckets = new AtomicInteger();
    private final int port;

    public static synchronized S3Server shared() {
        if (SHARED.get() == null) {
            try {
                SHARED.set(new S3Server());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return SHARED.get();
    }

    private S3Server() throws IOException {
        List<String> command = new ArrayList<>(List.of(
                serverExecutable(),
                "-logtostderr",
                "server",
                "-dir=.",
                "-s3",
                "-ip=127.0.0.1",
                "-ip.bind=127.0.0.1",
                "-master.telemetry=false",
                "-master.peers=none",
                "-volume.max=1000",
                "-volume.minFreeSpace=0",
                "-s3.port.iceberg=0",
                "-s3.localSocket=s3.sock",
                "-filer.localSocket=filer.sock"));
        List<ServerSocket> reserved = new ArrayList<>();
        for (String component : List.of("s3", "master", "volume", "filer")) {
            for (String option : List.of("port", "port.grpc")) {
                ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                reserved.add(socket);
                command.add("-" + component + "." + option + "=" + socket.getLocalPort());
            }
        }
        port = reserved.get(0).getLocalPort();
        for (ServerSocket socket : reserved) {
            socket.close();
        }
        Path dir = Files.createTempDirectory("steel-s3-");
        ProcessBuilder builder =
                new ProcessBuilder(command).directory(dir.toFile()).redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().clear();
        builder.environment().putAll(environment());
        ChildProcess server = ChildProcess.start(builder);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(server, dir)));
        try (S3Storage storage = S3Storage.open(settings().withAttempts(1))) {
            await().atMost(Duration.ofMinutes(3))
                    .pollInterval(Duration.ofMillis(500))
                    .ignoreExceptions()
                    .until(() ->
                            !server.isAlive() || storage.put(newBucket().resolve("ready"), new byte[4096]) != null);
        }
        if (!server.isAlive()) {
            throw new IOException("SeaweedFS has ended: " + server.stderrTail());
        }
    }

    private static String serverExecutable() throws IOException {
        try (ChildProcess tools =
                ChildProcess.start(new ProcessBuilder(System.getProperty("steel.home") + "/.ci/s3-tools"))) {
            String folder = new String(tools.stdout().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (tools.waitFor() != 0) {
                throw new IOException(tools.stderrTail());
            }
            return folder + "/weed";
        }
    }

    private static void stop(ChildProcess server, Path dir) {
        server.kill();
        try {
            server.waitFor();
            Disk.delete(dir);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates an empty bucket. */
    public S3Url newBucket() {
        S3Url url = new S3Url("bucket-" + buckets.incrementAndGet(), "");
        try (Requests requests = new Requests(settings())) {
            requests.sendOnce(url, client -> client.createBucket(create -> create.bucket(url.bucket())));
            return url;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** A new proxy in front of the server. The caller closes it. */
    public FaultyProxy proxy() throws IOException {
        return new FaultyProxy(port);
    }

    /**
     * Returns the AWS environment variables that point a process at this server. They override the developer's own AWS
     * settings.
     */
    public Map<String, String> environment() {
        return environment(port);
    }

    static Map<String, String> environment(int port) {
        String endpoint = "http://127.0.0.1:" + port;
        return Map.of(
                "AWS_ENDPOINT_URL",
                endpoint,
                "AWS_ENDPOINT_URL_S3",
                endpoint,
                "AWS_ACCESS_KEY_ID",
                KEY_ID,
                "AWS_SECRET_ACCESS_KEY",
                SECRET,
                "AWS_SESSION_TOKEN",
                "",
                "AWS_REGION",
                "us-east-1",
                "AWS_EC2_METADATA_DISABLED",
                "true");
    }

    /** Returns settings with three attempts, a short retry backoff and the minimum multipart size. */
    public S3Settings settings() {
        return settings(environment());
    }

    static S3Settings settings(Map<String, String> environment) {
        return new S3Settings(environment, 3, Duration.ofMillis(5), Duration.ofMinutes(2), PART_BYTES);
    }
}

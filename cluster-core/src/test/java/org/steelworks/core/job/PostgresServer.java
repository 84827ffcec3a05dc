package org.steelworks.core.job;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * A temporary PostgreSQL server that a test can stop and restart. It listens on loopback by default and requires the
 * server binaries. Under root it runs as the user {@code postgres}, because PostgreSQL refuses to run as root.
 */
public final class PostgresServer implements AutoCloseable {
    private static final long TIMEOUT_SECONDS = 60;
    private static final String LOOPBACK = "127.0.0.1";

    private final String address;
    private final List<String> commandPrefix;
    private final Path binDir;
    private final Path folder;
    private final int port;

    private PostgresServer(Path binDir, Path folder, int port, String address, List<String> commandPrefix) {
        this.address = address;
        this.commandPrefix = commandPrefix;
        this.binDir = binDir;
        this.folder = folder;
        this.port = port;
    }

    public static PostgresServer start() throws IOException, InterruptedException {
        return start(LOOPBACK, List.of());
    }

    /**
     * Starts a server in a test's private network, trusting all clients there.
     *
     * @param address the server's address in that network
     * @param commandPrefix the command prefix that runs a program in that network
     */
    public static PostgresServer start(String address, List<String> commandPrefix)
            throws IOException, InterruptedException {
        PostgresServer server = withoutData(address, commandPrefix);
        server.run("initdb", "--username=steel", "--auth=trust", "--no-sync", "--encoding=UTF8", "--locale=C");
        if (!address.equals(LOOPBACK)) {
            Files.writeString(
                    server.folder.resolve("data/pg_hba.conf"),
                    "host all all " + address + "/24 trust\n",
                    StandardOpenOption.APPEND);
        }
        server.startAndWait();
        return server;
    }

    private static PostgresServer withoutData(String address, List<String> commandPrefix) throws IOException {
        Path binDir = binDir();
        Path folder = Files.createTempDirectory("steel-postgres-");
        if (isRoot()) {
            Files.setOwner(
                    folder,
                    folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("postgres"));
        }
        int port;
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = socket.getLocalPort();
        }
        return new PostgresServer(binDir, folder, port, address, commandPrefix);
    }

    /** Starts a second server that follows this one by asynchronous replication. */
    public PostgresServer startStandby() throws IOException, InterruptedException {
        PostgresServer standby = withoutData(address, commandPrefix);
        standby.run(
                "pg_basebackup",
                "--host=" + address,
                "--port=" + port,
                "--username=steel",
                "--checkpoint=fast",
                "--no-sync",
                "--write-recovery-conf");
        standby.startAndWait();
        return standby;
    }

    /** Makes a standby accept writes. */
    public void promote() throws IOException, InterruptedException {
        run("pg_ctl", "--wait", "promote");
    }

    /** Returns the node settings for a job journal at this URL. */
    public static Map<String, Object> settings(String url) {
        return Map.of(
                "steel.jobs.database.kind", "postgresql",
                "steel.jobs.database.url", url,
                "steel.jobs.database.user", "steel");
    }

    public Connection connect() throws SQLException {
        return DriverManager.getConnection(url(), "steel", "");
    }

    private static boolean isRoot() {
        return "root".equals(System.getProperty("user.name"));
    }

    private static Path binDir() throws IOException {
        Path installed = Path.of("/usr/lib/postgresql");
        Optional<Path> newest = Optional.empty();
        if (Files.isDirectory(installed)) {
            try (Stream<Path> versions = Files.list(installed)) {
                newest = versions.map(version -> version.resolve("bin"))
                        .filter(bin -> Files.isExecutable(bin.resolve("initdb")))
                        .max(Comparator.naturalOrder());
            }
        }
        for (String pathEntry : System.getenv("PATH").split(":")) {
            if (newest.isEmpty() && Files.isExecutable(Path.of(pathEntry, "initdb"))) {
                newest = Optional.of(Path.of(pathEntry));
            }
        }
        return newest.orElseThrow(() -> new IllegalStateException("This test needs the programs of a PostgreSQL server"
                + " (initdb, pg_ctl) in /usr/lib/postgresql/*/bin or on the PATH: install postgresql"));
    }

    /** Starts the server and waits until it accepts connections. */
    public void startAndWait() throws IOException, InterruptedException {
        run("pg_ctl", "--wait", "--log=" + folder.resolve("server.log"), "--options=" + options(), "start");
    }

    private String options() {
        return "-p " + port + " -c listen_addresses=" + address + " -c unix_socket_directories=" + folder;
    }

    /** Stops the server immediately and drops all connections, as a crash would. */
    public void stop() throws IOException, InterruptedException {
        run("pg_ctl", "--wait", "--mode=immediate", "stop");
    }

    public String url() {
        return "jdbc:postgresql://" + hostAndPort() + "/postgres";
    }

    public String hostAndPort() {
        return address + ":" + port;
    }

    private void run(String program, String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(commandPrefix);
        if (isRoot()) {
            command.addAll(List.of("runuser", "--user=postgres", "--"));
        }
        command.addAll(List.of(binDir.resolve(program).toString(), "--pgdata=" + folder.resolve("data")));
        command.addAll(List.of(arguments));
        Path outputFile = Files.createTempFile("steel-postgres-", ".txt");
        try {
            Process process = new ProcessBuilder(command)
                    .directory(folder.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(outputFile.toFile())
                    .start();
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                process.destroyForcibly();
                throw new IOException(command + " failed: " + Files.readString(outputFile));
            }
        } finally {
            Files.delete(outputFile);
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        if (Files.exists(folder.resolve("data/postmaster.pid"))) {
            stop();
        }
        try (Stream<Path> files = Files.walk(folder)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}

package org.steelworks.ops.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.s3.S3Cache;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.node.process.WorkerProcesses;
import org.steelworks.ops.platform.machine.LinkRate;

/**
 * A cluster on the machines of a {@link Lab}. By default the first machine is the control node, with the jobs and the
 * dashboard. Alternatively, the first few are control nodes that share a database and replicate each other's runs.
 * Thread-safe.
 */
public final class LabCluster implements AutoCloseable {
    private static final int CONTROL_PORT = 7701;
    private static final int DATA_PORT = 7710;
    private static final int HTTP_PORT = 7600;
    private static final String NAME = "machine-";
    private static final String SOCKET = "web.sock";

    private final Path dir;
    private final List<String> launcher;
    private final int workers;
    private final Lab lab;
    private final CertificateAuthority authority;
    private final Map<Integer, ChildProcess> nodes = new HashMap<>();
    private final Map<Integer, Integer> workerCountByMachine = new HashMap<>();
    /** The control nodes, in order of their latest start. */
    private final List<Integer> controls = new ArrayList<>();

    private final Map<Integer, ChildProcess> machineRelays = new HashMap<>();
    private final List<Relay> hostRelays = new ArrayList<>();
    /** The job storage that several control nodes share, or null. */
    private JobStorage jobStorage;

    private int controlNodes = 1;

    /**
     * Creates an empty cluster.
     *
     * @param dir the cluster's folder, which must be empty or missing
     * @param launcher the command prefix that runs {@code steel}
     * @param workers the default number of workers per machine
     */
    public LabCluster(Path dir, List<String> launcher, int workers) throws IOException {
        this.dir = dir.toAbsolutePath().normalize();
        this.launcher = launcher;
        this.workers = workers;
        this.lab = new Lab(this.dir.resolve("machines"));
        this.authority = CertificateAuthority.create(this.dir.resolve("certificates"));
    }

    /** The network and its machines. */
    public Lab lab() {
        return lab;
    }

    /**
     * Makes the first {@code nodes} machines control nodes. Call before adding a machine.
     *
     * @param sharedStorage their shared database, and a folder within {@link Lab#localFolder}
     */
    public synchronized void useSharedStorage(JobStorage sharedStorage, int nodes) {
        jobStorage = sharedStorage;
        controlNodes = nodes;
    }

    /** Adds a machine and starts its node. */
    public int add() throws IOException {
        return add(workers);
    }

    /** Adds a machine with the given number of workers and starts its node. */
    public synchronized int add(int workerCount) throws IOException {
        int machine = lab.add();
        workerCountByMachine.put(machine, workerCount);
        boolean control = machine <= controlNodes;
        JoinBundle.issue(
                        authority,
                        name(machine),
                        lab.address(machine),
                        CONTROL_PORT,
                        DATA_PORT,
                        control ? List.of("control", "data", "gpu") : List.of("gpu"),
                        IntStream.rangeClosed(1, controlNodes)
                                .mapToObj(node -> lab.address(node) + ":" + CONTROL_PORT)
                                .toList(),
                        control ? jobStorage : null)
                .write(bundle(machine));
        start(machine);
        return machine;
    }

    private static String name(int machine) {
        return NAME + machine;
    }

    /** The number of the machine whose node has this name. */
    public static OptionalInt machine(String node) {
        return node.matches(NAME + "\\d{1,3}")
                ? OptionalInt.of(Integer.parseInt(node.substring(NAME.length())))
                : OptionalInt.empty();
    }

    private Path bundle(int machine) {
        return dir.resolve("certificates").resolve(name(machine) + JoinBundle.EXTENSION);
    }

    /** Returns the log file of a machine's node. */
    public Path log(int machine) {
        return dir.resolve(name(machine) + ".log");
    }

    /** Starts or restarts a machine's node, keeping the contents of its disk. */
    public synchronized void start(int machine) throws IOException {
        ChildProcess previous = nodes.get(machine);
        if (previous != null && previous.isAlive()) {
            throw new IOException("machine " + machine + " runs");
        }
        Path copy = lab.folder(machine).resolve(bundle(machine).getFileName());
        Files.copy(bundle(machine), copy, StandardCopyOption.REPLACE_EXISTING);
        nodes.put(
                machine,
                run(
                        machine,
                        "node",
                        "--join",
                        copy.toString(),
                        "--workers",
                        String.valueOf(workerCountByMachine.get(machine))));
        if (machine <= controlNodes) {
            controls.remove(Integer.valueOf(machine));
            controls.add(machine);
        }
        if (machineRelays.containsKey(machine) && !machineRelays.get(machine).isAlive()) {
            machineRelays.put(machine, relay(machine));
        }
    }

    /** Whether a machine has a control node. */
    public synchronized boolean isControl(int machine) {
        return machine <= controlNodes;
    }

    /** Whether a machine's node has ended. */
    public synchronized boolean hasEnded(int machine) {
        return !nodes.get(machine).isAlive();
    }

    /** Processes of a machine's workers. */
    public synchronized List<ProcessHandle> workers(int machine) throws IOException {
        return lab.processes(machine).stream().filter(WorkerProcesses::isWorker).toList();
    }

    /** All nodes that run, with their workers. */
    public synchronized List<ProcessHandle> processes() {
        return nodes.values().stream()
                .filter(ChildProcess::isAlive)
                .map(ChildProcess::handle)
                .flatMap(node -> Stream.concat(Stream.of(node), node.children()))
                .toList();
    }

    private ChildProcess run(int machine, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(arguments));
        ProcessBuilder process = new ProcessBuilder(command);
        // A node stores its token in the user's config folder, so each machine needs its own.
        process.environment()
                .put("XDG_CONFIG_HOME", lab.folder(machine).resolve("config").toString());
        process.environment()
                .put(S3Cache.ENV_VARIABLE, lab.folder(machine).resolve("s3").toString());
        return ChildProcess.start(lab.wrapCommand(machine, process)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(machine).toFile())));
    }

    /** Returns the admin token file, which exists once the first node is serving. */
    public Path tokenFile() {
        return stateDir().resolve("token");
    }

    /** Returns the folder that serves as a machine's disk. */
    public Path folder(int machine) {
        return lab.folder(machine);
    }

    /** Folder of the first node, with the runs. */
    public Path stateDir() {
        return lab.folder(1).resolve("steel-" + name(1)).resolve("state");
    }

    /** Returns whether the first node's log shows that it is serving. */
    public boolean isServing() throws IOException {
        return Files.exists(log(1)) && Files.readString(log(1)).contains("Token");
    }

    /** Forwards a loopback port of the host to the first machine's dashboard. */
    public synchronized void serve(int port) throws IOException {
        serve(1, port);
    }

    /** Forwards a loopback port of the host to a control node's dashboard. */
    public synchronized void serve(int machine, int port) throws IOException {
        Path socket = lab.folder(machine).resolve(SOCKET);
        machineRelays.put(machine, relay(machine));
        ServerSocketChannel listener = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", port));
        hostRelays.add(Relay.start(listener, () -> SocketChannel.open(UnixDomainSocketAddress.of(socket))));
    }

    private ChildProcess relay(int machine) throws IOException {
        return run(machine, "lab", "relay", lab.folder(machine).resolve(SOCKET).toString());
    }

    /** Starts the half of {@link #serve} that runs inside the machine's namespace. It runs until its process exits. */
    public static Relay relay(Path socket) throws IOException {
        Files.deleteIfExists(socket);
        ServerSocketChannel listener =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
        return Relay.start(listener, () -> SocketChannel.open(new InetSocketAddress("127.0.0.1", HTTP_PORT)));
    }

    /** Kills all processes of a machine, simulating a power cut. */
    public synchronized void kill(int machine) throws IOException {
        requireNode(machine);
        lab.kill(machine);
    }

    /** The process of a machine's node. */
    public synchronized ProcessHandle node(int machine) {
        return nodes.get(machine).handle();
    }

    /** Returns the machine that coordinates a run, or else the longest-running control node. */
    public synchronized int leader() {
        List<Integer> aliveControls = controls.stream()
                .filter(machine -> nodes.get(machine).isAlive())
                .toList();
        return aliveControls.stream()
                .filter(this::isCoordinator)
                .findFirst()
                .orElse(aliveControls.isEmpty() ? 1 : aliveControls.get(0));
    }

    /**
     * Detects a coordinator by its open files. It has a run's ledger and events open at once, while replication opens
     * one at a time.
     */
    private boolean isCoordinator(int machine) {
        Set<String> open = new HashSet<>();
        try (DirectoryStream<Path> links =
                Files.newDirectoryStream(Path.of("/proc/" + node(machine).pid(), "fd"))) {
            for (Path link : links) {
                try {
                    open.add(String.valueOf(Files.readSymbolicLink(link).getFileName()));
                } catch (IOException e) {
                    // closed meanwhile
                }
            }
        } catch (IOException | DirectoryIteratorException ended) {
            return false;
        }
        return open.containsAll(List.of("ledger.jsonl", "events.jsonl"));
    }

    /** Kills all processes of a control machine. {@link #start} restarts its node and dashboard relay. */
    public synchronized void killControl(int machine) throws IOException {
        lab.kill(machine);
        nodes.get(machine).kill();
    }

    /** Empties the disk of a killed machine. */
    public synchronized void wipe(int machine) throws IOException {
        requireNode(machine);
        lab.wipe(machine);
    }

    /** Takes a machine off the network. */
    public synchronized void disconnect(int machine) throws IOException {
        requireNode(machine);
        lab.disconnect(machine);
    }

    /** Blocks a machine's data ports but not its control port, like a misconfigured firewall. */
    public synchronized void blockDataPorts(int machine) throws IOException {
        requireNode(machine);
        lab.block(machine, DATA_PORT, DATA_PORT + workerCountByMachine.get(machine));
    }

    /** Limits a machine's bandwidth in both directions. */
    public synchronized void throttle(int machine, LinkRate rate) throws IOException {
        requireNode(machine);
        lab.throttle(machine, rate);
    }

    /** Connects a machine again, at full speed. */
    public synchronized void heal(int machine) throws IOException {
        requireNode(machine);
        lab.heal(machine);
    }

    private void requireNode(int machine) throws IOException {
        if (!nodes.containsKey(machine)) {
            throw new IOException("there is no machine " + machine + "; the lab has 1 to " + nodes.size());
        }
        if (controlNodes == 1 && machine == 1 && machineRelays.containsKey(1)) {
            throw new IOException("machine 1 serves the dashboard: choose another machine");
        }
    }

    @Override
    public synchronized void close() throws IOException {
        for (Relay relay : hostRelays) {
            relay.close();
        }
        lab.close();
    }
}

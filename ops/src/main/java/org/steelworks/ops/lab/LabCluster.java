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
import org.steelworks.ops.admin.join.Authority;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.node.process.WorkerProcesses;

/**
 * A cluster on the machines of a lab, the first of which has its jobs and its dashboard; or the first ones, which have a database in
 * common and copies of one another's runs. Any thread.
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
    private final Authority authority;
    private final Map<Integer, ChildProcess> nodes = new HashMap<>();
    private final Map<Integer, Integer> workersOf = new HashMap<>();
    /** Control nodes, the one that was started first at the head. */
    private final List<Integer> controls = new ArrayList<>();

    private final Map<Integer, ChildProcess> inside = new HashMap<>();
    private final List<Relay> outside = new ArrayList<>();
    /** What several control nodes have in common, or null. */
    private JobStorage jobs;

    private int controlNodes = 1;

    /**
     * A cluster without machines.
     *
     * @param dir folder of its own, empty or missing
     * @param launcher the command {@code steel}, with what comes before its arguments
     * @param workers of each machine
     */
    public LabCluster(Path dir, List<String> launcher, int workers) throws IOException {
        this.dir = dir.toAbsolutePath().normalize();
        this.launcher = launcher;
        this.workers = workers;
        this.lab = new Lab(this.dir.resolve("machines"));
        this.authority = Authority.create(this.dir.resolve("certificates"));
    }

    /** The network and its machines. */
    public Lab lab() {
        return lab;
    }

    /**
     * Before the first machine: the first ones are all control nodes.
     *
     * @param common their database, and a folder within {@link Lab#own}
     */
    public synchronized void share(JobStorage common, int nodes) {
        jobs = common;
        controlNodes = nodes;
    }

    /** Adds a machine and starts its node. */
    public int add() throws IOException {
        return add(workers);
    }

    /** The same with another number of workers. */
    public synchronized int add(int slots) throws IOException {
        int machine = lab.add();
        workersOf.put(machine, slots);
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
                        control ? jobs : null)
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
        return dir.resolve("certificates").resolve(name(machine) + JoinBundle.ENDING);
    }

    /** What a machine's node says. */
    public Path log(int machine) {
        return dir.resolve(name(machine) + ".log");
    }

    /** Starts the node of a machine that was killed; what it had on its disk is there again. */
    public synchronized void start(int machine) throws IOException {
        ChildProcess before = nodes.get(machine);
        if (before != null && before.isAlive()) {
            throw new IOException("machine " + machine + " runs");
        }
        Path copy = lab.folder(machine).resolve(bundle(machine).getFileName());
        Files.copy(bundle(machine), copy, StandardCopyOption.REPLACE_EXISTING);
        nodes.put(
                machine,
                run(machine, "node", "--join", copy.toString(), "--workers", String.valueOf(workersOf.get(machine))));
        if (machine <= controlNodes) {
            controls.remove(Integer.valueOf(machine));
            controls.add(machine);
        }
        if (inside.containsKey(machine) && !inside.get(machine).isAlive()) {
            inside.put(machine, relay(machine));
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
        return lab.processes(machine).stream().filter(WorkerProcesses::isOne).toList();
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
        // a node makes its token that of its machine's user
        process.environment()
                .put("XDG_CONFIG_HOME", lab.folder(machine).resolve("config").toString());
        process.environment()
                .put(S3Cache.VARIABLE, lab.folder(machine).resolve("s3").toString());
        return ChildProcess.start(lab.on(machine, process)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(machine).toFile())));
    }

    /** The administrator's token; there once the first node serves. */
    public Path token() {
        return state().resolve("token");
    }

    /** What a machine has on its disk. */
    public Path folder(int machine) {
        return lab.folder(machine);
    }

    /** Folder of the first node, with the runs. */
    public Path state() {
        return lab.folder(1).resolve("steel-" + name(1)).resolve("state");
    }

    /** Whether the first machine answers. */
    public boolean serves() throws IOException {
        return Files.exists(log(1)) && Files.readString(log(1)).contains("Token");
    }

    /** Makes the dashboard of the first machine reachable from this one's loopback. */
    public synchronized void serve(int port) throws IOException {
        serve(1, port);
    }

    /** The same of any control node. */
    public synchronized void serve(int machine, int port) throws IOException {
        Path socket = lab.folder(machine).resolve(SOCKET);
        inside.put(machine, relay(machine));
        ServerSocketChannel here = ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", port));
        outside.add(Relay.start(here, () -> SocketChannel.open(UnixDomainSocketAddress.of(socket))));
    }

    private ChildProcess relay(int machine) throws IOException {
        return run(machine, "lab", "relay", lab.folder(machine).resolve(SOCKET).toString());
    }

    /** The other end of {@link #serve}, in the machine's network; ends with its process. */
    public static Relay relay(Path socket) throws IOException {
        Files.deleteIfExists(socket);
        ServerSocketChannel here =
                ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(UnixDomainSocketAddress.of(socket));
        return Relay.start(here, () -> SocketChannel.open(new InetSocketAddress("127.0.0.1", HTTP_PORT)));
    }

    /** Ends all processes of a machine as a power cut does. */
    public synchronized void kill(int machine) throws IOException {
        requireNode(machine);
        lab.kill(machine);
    }

    /** The process of a machine's node. */
    public synchronized ProcessHandle node(int machine) {
        return nodes.get(machine).handle();
    }

    /** The machine that coordinates a run now; while none does, the one that was started first. */
    public synchronized int leader() {
        List<Integer> living = controls.stream()
                .filter(machine -> nodes.get(machine).isAlive())
                .toList();
        return living.stream().filter(this::coordinates).findFirst().orElse(living.isEmpty() ? 1 : living.get(0));
    }

    /** A coordinator has a run's ledger and events open together; who copies them opens one after the other. */
    private boolean coordinates(int machine) {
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

    /** Ends all processes of a machine that can have the jobs; {@link #start} brings it back, and the way to its dashboard. */
    public synchronized void killControl(int machine) throws IOException {
        lab.kill(machine);
        nodes.get(machine).kill();
    }

    /** Deletes what a machine that was killed has on its disk. */
    public synchronized void wipe(int machine) throws IOException {
        requireNode(machine);
        lab.wipe(machine);
    }

    /** Takes a machine off the network. */
    public synchronized void cut(int machine) throws IOException {
        requireNode(machine);
        lab.cut(machine);
    }

    /** Drops what others send to a machine's node and workers beside the control link, as a firewall that lacks a rule does. */
    public synchronized void cutData(int machine) throws IOException {
        requireNode(machine);
        lab.block(machine, DATA_PORT, DATA_PORT + workersOf.get(machine));
    }

    /** Lets a machine send and receive no faster. */
    public synchronized void slow(int machine, LinkRate rate) throws IOException {
        requireNode(machine);
        lab.slow(machine, rate);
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
        if (controlNodes == 1 && machine == 1 && inside.containsKey(1)) {
            throw new IOException("machine 1 serves the dashboard: choose another machine");
        }
    }

    @Override
    public synchronized void close() throws IOException {
        for (Relay relay : outside) {
            relay.close();
        }
        lab.close();
    }
}

package org.steelworks.ops.lab;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.core.io.Disk;

/**
 * A network of machines on this one: each has an address, a {@code /dev/shm} and a folder of its own, and sees no folder of the
 * others. They are joined by a bridge that leads nowhere else. Needs root and iproute2. Not thread-safe.
 */
public final class Lab implements AutoCloseable {
    private static final String PREFIX = "steel-lab-";
    private static final String SUBNET = "10.77.0.";
    private static final int BRIDGE = 254;
    /** Place of the rules that drop packets. */
    private static final String WALL = "77";
    /** Place behind it of the rule by which the machine knows its own addresses; at first that is the foremost. */
    private static final String LOCAL = "78";

    /** Its own folder alone is left of all machines' folders, and an empty memory. */
    private static final String OWN_FOLDERS =
            """
            mount --make-rprivate / && mount -t tmpfs lab /dev/shm && mount --bind "$1" "$2" && mount -t tmpfs lab "$3" \
            && mkdir -p "$1" "$3/own" && mount --bind "$2" "$1" && mount --bind "$2" "$3/own" && cd "$1" \
            && shift 3 && exec "$@"
            """;

    private final String name = PREFIX + ProcessHandle.current().pid();
    private final Path folder;
    private final Path stages;
    private final TreeSet<Integer> machines = new TreeSet<>();

    /**
     * A network without machines.
     *
     * @param folder that will have a folder for each machine
     */
    public Lab(Path folder) throws IOException {
        this.folder = Files.createDirectories(folder).toRealPath();
        this.stages = Files.createDirectories(this.folder.resolveSibling(this.folder.getFileName() + ".stages"));
        removeLeft();
        run("ip", "netns", "add", space(0));
        run("ip", "-n", space(0), "link", "add", "bridge", "type", "bridge");
        run("ip", "-n", space(0), "link", "set", "bridge", "up");
    }

    /** Networks of processes that were killed. */
    private void removeLeft() throws IOException {
        for (String line : run("ip", "netns", "list").lines().toList()) {
            String space = line.split(" ")[0];
            if (space.matches(PREFIX + "\\d+-\\d+")) {
                long owner = Long.parseLong(space.split("-")[2]);
                if (owner == ProcessHandle.current().pid()
                        || ProcessHandle.of(owner).isEmpty()) {
                    run("ip", "netns", "del", space);
                }
            }
        }
    }

    private String space(int machine) {
        return name + "-" + machine;
    }

    /** Adds a machine, from 1 on. */
    public int add() throws IOException {
        int machine = machines.isEmpty() ? 1 : machines.last() + 1;
        Files.createDirectories(folder(machine));
        Files.createDirectories(stage(machine));
        run("ip", "netns", "add", space(machine));
        machines.add(machine);
        run(
                "ip",
                "link",
                "add",
                "wire",
                "netns",
                space(machine),
                "type",
                "veth",
                "peer",
                "name",
                port(machine),
                "netns",
                space(0));
        run("ip", "-n", space(0), "link", "set", port(machine), "master", "bridge", "up");
        run("ip", "-n", space(machine), "addr", "add", address(machine) + "/24", "dev", "wire");
        run("ip", "-n", space(machine), "link", "set", "wire", "up");
        run("ip", "-n", space(machine), "link", "set", "lo", "up");
        run("ip", "-n", space(machine), "rule", "add", "pref", LOCAL, "lookup", "local");
        run("ip", "-n", space(machine), "rule", "del", "pref", "0", "lookup", "local");
        return machine;
    }

    private static String port(int machine) {
        return "port" + machine;
    }

    public String address(int machine) {
        return SUBNET + machine;
    }

    /** What the machine has on its disk. */
    public Path folder(int machine) {
        return folder.resolve("machine-" + machine);
    }

    /** The path under which each machine sees its own folder. */
    public Path own() {
        return folder.resolve("own");
    }

    /** Address of what is on no machine and is reached by all, see {@link #atBridge}. */
    public String bridge() throws IOException {
        String address = SUBNET + BRIDGE;
        if (!run("ip", "-n", space(0), "addr", "show", "dev", "bridge").contains(address + "/")) {
            run("ip", "-n", space(0), "addr", "add", address + "/24", "dev", "bridge");
            run("ip", "-n", space(0), "link", "set", "lo", "up");
        }
        return address;
    }

    /** What comes before a command that is to run there. */
    public List<String> atBridge() {
        return List.of("ip", "netns", "exec", space(0));
    }

    private Path stage(int machine) {
        return stages.resolve("machine-" + machine);
    }

    /** The same command, on the machine and in its folder. */
    public ProcessBuilder on(int machine, ProcessBuilder command) {
        List<String> all = new ArrayList<>(List.of("ip", "netns", "exec", space(machine), "unshare", "-m"));
        all.addAll(List.of("sh", "-c", OWN_FOLDERS, "sh"));
        all.addAll(List.of(folder(machine).toString(), stage(machine).toString(), folder.toString()));
        all.addAll(command.command());
        return command.command(all);
    }

    /** Takes the machine off the network. */
    public void cut(int machine) throws IOException {
        run("ip", "-n", space(0), "link", "set", port(machine), "down");
    }

    /** Lets the machine send and receive no faster. */
    public void slow(int machine, LinkRate rate) throws IOException {
        limit(space(machine), "wire", rate);
        limit(space(0), port(machine), rate);
    }

    private static void limit(String space, String device, LinkRate rate) throws IOException {
        List<String> command = new ArrayList<>(List.of("tc", "-n", space, "qdisc", "replace", "dev", device, "root"));
        command.addAll(List.of("tbf", "rate", rate.bitsPerSecond() + "bit"));
        command.addAll(List.of("burst", String.valueOf(rate.burst()), "latency", "50ms"));
        run(command.toArray(String[]::new));
    }

    /** Drops what comes to a range of the machine's ports, as a firewall in front of it does. */
    public void block(int machine, int first, int last) throws IOException {
        block(machine, "udp", first, last);
        block(machine, "tcp", first, last);
    }

    /** The same for one protocol. */
    public void block(int machine, String protocol, int first, int last) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip", "-n", space(machine), "rule", "add", "pref", WALL));
        command.addAll(List.of("iif", "wire", "ipproto", protocol, "dport", first + "-" + last, "blackhole"));
        run(command.toArray(String[]::new));
    }

    /** Drops all that comes to the machine from one other; the opposite way stays open. */
    public void deafen(int machine, int to) throws IOException {
        run("ip", "-n", space(machine), "rule", "add", "pref", WALL, "iif", "wire", "from", address(to), "blackhole");
    }

    /** Connects the machine again as it was at first. */
    public void heal(int machine) throws IOException {
        run("ip", "-n", space(0), "link", "set", port(machine), "up");
        for (String[] end : new String[][] {{space(machine), "wire"}, {space(0), port(machine)}}) {
            if (run("tc", "-n", end[0], "qdisc", "show", "dev", end[1]).contains("tbf")) {
                run("tc", "-n", end[0], "qdisc", "del", "dev", end[1], "root");
            }
        }
        while (run("ip", "-n", space(machine), "rule", "show").contains(WALL + ":")) {
            run("ip", "-n", space(machine), "rule", "del", "pref", WALL);
        }
    }

    /** Ends all processes of the machine as a power cut does. */
    public void kill(int machine) throws IOException {
        processes(machine).forEach(ProcessHandle::destroyForcibly);
    }

    /** Those that run on the machine. */
    public List<ProcessHandle> processes(int machine) throws IOException {
        return Stream.of(run("ip", "netns", "pids", space(machine)).split("\\s+"))
                .filter(pid -> !pid.isEmpty())
                .map(pid -> ProcessHandle.of(Long.parseLong(pid)))
                .flatMap(Optional::stream)
                .toList();
    }

    /** Deletes what the machine has on its disk. */
    public void wipe(int machine) throws IOException {
        Disk.delete(folder(machine));
        Files.createDirectories(folder(machine));
    }

    private static String run(String... command) throws IOException {
        ChildProcess process = ChildProcess.start(new ProcessBuilder(command).redirectErrorStream(true));
        process.stdin().close();
        String said = new String(process.stdout().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(String.join(" ", command) + " failed: " + said.strip()
                    + "; a lab needs root and the package iproute2");
        }
        return said;
    }

    /** Ends all machines and their network; their folders stay. */
    @Override
    public void close() throws IOException {
        for (int machine : machines) {
            kill(machine);
        }
        for (int machine : machines) {
            run("ip", "netns", "del", space(machine));
        }
        run("ip", "netns", "del", space(0));
        machines.clear();
        Disk.delete(stages);
    }
}

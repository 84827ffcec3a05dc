package org.steelworks.ops.cli;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.steelworks.ops.join.Authority;
import org.steelworks.ops.join.HostRule;
import org.steelworks.ops.join.JobStorage;
import org.steelworks.ops.join.JoinBundle;
import org.steelworks.ops.join.Renewal;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel cert}: the files with which machines join a cluster. */
@Command(
        name = "cert",
        description = "Make the files with which machines join a cluster, one each.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "On the first machine, which others reach at 10.0.0.1:",
            "",
            "  steel cert init --host 10.0.0.1",
            "  steel cert node gpu-2 --host 10.0.0.2      # for each further machine",
            "  steel node --join steel-certs/node-1.join",
            "",
            "On the other one, with its file copied there:",
            "",
            "  steel node --join gpu-2.join",
            "",
            "Three control nodes, any of which may be lost, with a database and a folder that all three see:",
            "",
            "  steel cert init --host 10.0.0.1,10.0.0.2,10.0.0.3 \\",
            "    --database postgresql://steel:SECRET@10.0.0.9/steel --jobs-dir /shared/steel"
        })
final class CertCommand implements Runnable {
    private static final String NAME = "[a-z0-9-]{1,64}";
    /** Beside the authority: where the control nodes are that further machines join, one a line. */
    private static final String CONTROL_FILE = "control";

    /** Where a node listens. */
    static final class Ports {
        @Option(
                names = "--port",
                paramLabel = "P",
                description = "TCP port of its control link (default: ${DEFAULT-VALUE}).")
        private int port = 7701;

        @Option(
                names = "--data-port",
                paramLabel = "P",
                description = "First of its UDP ports: one for the node and one for each worker (default:"
                        + " ${DEFAULT-VALUE}).")
        private int dataPort = 7710;
    }

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(spec.commandLine(), "Missing command: init, node or renew");
    }

    /** What several control nodes share. */
    static final class Shared {
        @Option(
                names = "--database",
                paramLabel = "URL",
                description = "For several control nodes: the PostgreSQL database of their jobs,"
                        + " postgresql://USER:PASSWORD@HOST:5432/DATABASE.")
        private String database;

        @Option(
                names = "--database-password-file",
                paramLabel = "F",
                description = "File with the password, where the URL has none.")
        private Path passwordFile;

        @Option(
                names = "--jobs-dir",
                paramLabel = "D",
                description =
                        "For several control nodes: folder of the runs, on storage that all of them see under this path.")
        private Path dir;

        @Option(
                names = "--jobs-copies",
                description =
                        "--jobs-dir is on each control node's own disk: the others keep copies of the runs there.")
        private boolean copies;

        private JobStorage storage(int nodes) throws IOException {
            if (nodes == 1 && database == null && passwordFile == null && dir == null) {
                return null;
            }
            if (database == null || dir == null) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "control nodes go on with one another's runs from one database and one folder that all of them"
                                + " see, or have copies of (--jobs-copies): give both --database and --jobs-dir");
            }
            try {
                return JobStorage.of(
                        database,
                        passwordFile == null
                                ? ""
                                : Files.readString(passwordFile).strip(),
                        dir,
                        copies);
            } catch (IllegalArgumentException e) {
                throw new CommandFailure(CommandFailure.USAGE, e.getMessage(), e);
            }
        }
    }

    @Command(
            name = "init",
            description = "Make a private authority, and the files of the cluster's control nodes.",
            mixinStandardHelpOptions = true)
    int init(
            @Option(
                            names = "--host",
                            required = true,
                            split = ",",
                            paramLabel = "ADDRESS",
                            description =
                                    "Address or name at which the other machines reach the control node; with three,"
                                            + " separated by commas, jobs and runs survive the loss of any one.")
                    List<String> hosts,
            @Mixin Ports ports,
            @Option(
                            names = "--name",
                            split = ",",
                            paramLabel = "NAME",
                            description = "Name of each control node (default: node-1, node-2 and so on).")
                    List<String> names,
            @Mixin Shared shared,
            @Option(
                            names = "--dir",
                            paramLabel = "D",
                            defaultValue = "steel-certs",
                            description = "Folder for the authority and all files (default: ${DEFAULT-VALUE}).")
                    Path dir)
            throws IOException {
        hosts.forEach(CertCommand::requireHost);
        if (hosts.size() == 2 || hosts.stream().distinct().count() < hosts.size()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--host is " + String.join(",", hosts)
                            + ": give one control node or at least three, each on a machine of its own; of two, neither"
                            + " is a majority");
        }
        List<String> all = names == null
                ? IntStream.rangeClosed(1, hosts.size())
                        .mapToObj(i -> "node-" + i)
                        .toList()
                : names;
        if (all.size() != hosts.size() || all.stream().distinct().count() < all.size()) {
            throw new CommandFailure(CommandFailure.USAGE, "--name needs another name for each address of --host");
        }
        all.forEach(CertCommand::requireName);
        JobStorage storage = shared.storage(hosts.size());
        List<String> control =
                hosts.stream().map(host -> host + ":" + ports.port).toList();
        Authority authority = Authority.create(dir);
        Files.write(dir.resolve(CONTROL_FILE), control);
        for (int i = 0; i < hosts.size(); i++) {
            JoinBundle bundle = JoinBundle.issue(
                    authority,
                    all.get(i),
                    hosts.get(i),
                    ports.port,
                    ports.dataPort,
                    List.of("control", "data", "gpu"),
                    control,
                    storage);
            write(dir, bundle, i == 0);
        }
        return 0;
    }

    @Command(
            name = "node",
            description = "Make the file with which one more machine joins.",
            mixinStandardHelpOptions = true)
    int node(
            @Parameters(paramLabel = "NAME", description = "Name of the machine: small letters, digits, hyphens.")
                    String name,
            @Option(
                            names = "--host",
                            required = true,
                            paramLabel = "ADDRESS",
                            description = "Address or name at which the other machines reach it.")
                    String host,
            @Mixin Ports ports,
            @Option(
                            names = "--roles",
                            paramLabel = "R",
                            split = ",",
                            defaultValue = "gpu",
                            description =
                                    "gpu: has workers; data: cleans, which needs the paths of the others, and feeds"
                                            + " runs whose shards it has (default: ${DEFAULT-VALUE}).")
                    List<String> roles,
            @Option(
                            names = "--dir",
                            paramLabel = "D",
                            defaultValue = "steel-certs",
                            description = "Folder of the authority (default: ${DEFAULT-VALUE}).")
                    Path dir)
            throws IOException {
        requireName(name);
        requireHost(host);
        if (!List.of("gpu", "data").containsAll(roles)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--roles is " + String.join(",", roles) + ": give gpu, data, or both");
        }
        if (Files.exists(dir.resolve(name + JoinBundle.ENDING))) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    dir.resolve(name + JoinBundle.ENDING)
                            + " is there already: delete it to make a new one for the same machine, or take another name");
        }
        Authority authority = Authority.open(dir);
        List<String> control = Files.readAllLines(dir.resolve(CONTROL_FILE));
        write(
                dir,
                JoinBundle.issue(authority, name, host, ports.port, ports.dataPort, roles, control, null),
                control.get(0).startsWith(host + ":"));
        return 0;
    }

    @Command(
            name = "renew",
            description =
                    "Renew the certificates of the authority and of every join file in its folder. Old and new files work together.",
            mixinStandardHelpOptions = true)
    int renew(
            @Option(
                            names = "--dir",
                            paramLabel = "D",
                            defaultValue = "steel-certs",
                            description = "Folder of the authority (default: ${DEFAULT-VALUE}).")
                    Path dir)
            throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Renewal.renew(dir).forEach(out::println);
        out.flush();
        if (!SteelMain.quiet(spec)) {
            PrintWriter err = spec.commandLine().getErr();
            err.println("Copy each file to its machine and restart the node there, in any order.");
            err.flush();
        }
        return 0;
    }

    /** @param here whether it is for the machine that has the authority, as far as that can be told */
    private void write(Path dir, JoinBundle bundle, boolean here) throws IOException {
        Path file = dir.resolve(bundle.node() + JoinBundle.ENDING);
        bundle.write(file);
        PrintWriter out = spec.commandLine().getOut();
        out.println(file);
        out.flush();
        if (!SteelMain.quiet(spec)) {
            PrintWriter err = spec.commandLine().getErr();
            err.println("On " + bundle.host() + ": steel node --join " + (here ? file : file.getFileName())
                    + "   (whoever has the file can join in its name: copy it as you copy keys)");
            err.flush();
        }
    }

    private static void requireName(String name) {
        if (!name.matches(NAME)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "'" + name + "' is no name of a machine: it must match " + NAME);
        }
    }

    private static void requireHost(String host) {
        String refusal = HostRule.refusal(host);
        if (!refusal.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, "--host " + refusal);
        }
    }
}

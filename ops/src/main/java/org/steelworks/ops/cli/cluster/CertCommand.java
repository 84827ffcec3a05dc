package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.bouncycastle.util.IPAddress;
import org.steelworks.core.node.CertificateRule;
import org.steelworks.ops.admin.join.CertificateAuthority;
import org.steelworks.ops.admin.join.EnrolmentRule;
import org.steelworks.ops.admin.join.HostRule;
import org.steelworks.ops.admin.join.Invitation;
import org.steelworks.ops.admin.join.JobStorage;
import org.steelworks.ops.admin.join.JoinBundle;
import org.steelworks.ops.admin.join.RegistryAdministration;
import org.steelworks.ops.admin.join.Renewal;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel cert}: manages the certificates, join files and invitations of a cluster. */
@Command(
        name = "cert",
        description = "Create and revoke the certificates and join files of a cluster's machines.",
        mixinStandardHelpOptions = true,
        footer = {"", "Copy each join file or invitation to its machine, and give it to steel node --join there."})
public final class CertCommand implements Runnable {
    private static final String NAME_PATTERN = EnrolmentRule.NAME;
    private static final String CONTROL_FILE = CertificateAuthority.CONTROL_FILE;

    /** The option for the certificate authority's folder. */
    static final class CaFolderOption {
        @Option(
                names = "--dir",
                paramLabel = "D",
                defaultValue = "steel-certs",
                description = "Folder of the certificate authority (default: ${DEFAULT-VALUE}).")
        private Path dir;
    }

    /** The options for a node's ports. */
    static final class PortOptions {
        @Option(
                names = "--port",
                paramLabel = "P",
                description = "TCP port of the node's control connection (default: ${DEFAULT-VALUE}).")
        private int port = 7701;

        @Option(
                names = "--data-port",
                paramLabel = "P",
                description = "First port for data, UDP and TCP. The node uses one port, plus one per worker"
                        + " (default: ${DEFAULT-VALUE}).")
        private int dataPort = 7710;
    }

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new ParameterException(
                spec.commandLine(), "Missing command: init, node, invite, renew, revoke or rotate");
    }

    /** The options for the storage that several control nodes share. */
    static final class SharedStorageOptions {
        @Option(
                names = "--database",
                paramLabel = "URL",
                description = "With several control nodes: PostgreSQL database for the jobs,"
                        + " postgresql://USER:PASSWORD@HOST:5432/DATABASE.")
        private String database;

        @Option(
                names = "--database-password-file",
                paramLabel = "F",
                description = "File with the database password, if the URL has none.")
        private Path passwordFile;

        @Option(
                names = "--jobs-dir",
                paramLabel = "D",
                description =
                        "With several control nodes: folder for the runs, on shared storage with the same path on all"
                                + " of them.")
        private Path dir;

        @Option(
                names = "--jobs-copies",
                description = "--jobs-dir is on each control node's local disk, and runs are replicated between them.")
        private boolean copies;

        private JobStorage storage(int nodes) throws IOException {
            if (nodes == 1 && database == null && passwordFile == null && dir == null) {
                return null;
            }
            if (database == null || dir == null) {
                throw new CommandFailure(
                        CommandFailure.USAGE,
                        "control nodes need a shared database and a shared or replicated (--jobs-copies) folder to"
                                + " take over each other's runs: give both --database and --jobs-dir");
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
            description = "Create a private certificate authority (CA) and the join files of the control nodes.",
            mixinStandardHelpOptions = true)
    int init(
            @Option(
                            names = "--host",
                            required = true,
                            split = ",",
                            paramLabel = "ADDRESS",
                            description =
                                    "Address or host name at which other machines reach the control node. With three, separated"
                                            + " by commas, jobs and runs survive the loss of any one.")
                    List<String> hosts,
            @Option(
                            names = "--alias",
                            split = ",",
                            paramLabel = "NAME",
                            description = "Further names or addresses at which HTTPS clients reach the control nodes,"
                                    + " such as that of a load balancer.")
                    List<String> aliasOption,
            @Mixin PortOptions ports,
            @Option(
                            names = "--name",
                            split = ",",
                            paramLabel = "NAME",
                            description = "Name of each control node (default: node-1, node-2 and so on).")
                    List<String> names,
            @Mixin SharedStorageOptions storageOptions,
            @Option(
                            names = "--dir",
                            paramLabel = "D",
                            defaultValue = "steel-certs",
                            description = "Folder for the CA and the join files (default: ${DEFAULT-VALUE}).")
                    Path dir)
            throws IOException {
        hosts.forEach(CertCommand::requireHost);
        List<String> aliases = aliasOption == null ? List.of() : aliasOption;
        aliases.forEach(CertCommand::requireAlias);
        if (hosts.size() == 2 || hosts.stream().distinct().count() < hosts.size()) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--host is " + String.join(",", hosts)
                            + ": give one control node or at least three, each on its own machine; with two, neither has a"
                            + " majority alone");
        }
        List<String> nodeNames = names == null
                ? IntStream.rangeClosed(1, hosts.size())
                        .mapToObj(i -> "node-" + i)
                        .toList()
                : names;
        if (nodeNames.size() != hosts.size() || nodeNames.stream().distinct().count() < nodeNames.size()) {
            throw new CommandFailure(CommandFailure.USAGE, "--name needs a different name for each address of --host");
        }
        nodeNames.forEach(CertCommand::requireName);
        JobStorage storage = storageOptions.storage(hosts.size());
        List<String> controlAddresses =
                hosts.stream().map(host -> host + ":" + ports.port).toList();
        CertificateAuthority authority = CertificateAuthority.create(dir);
        Files.write(dir.resolve(CONTROL_FILE), controlAddresses);
        for (int i = 0; i < hosts.size(); i++) {
            JoinBundle bundle = JoinBundle.issue(
                    authority,
                    nodeNames.get(i),
                    hosts.get(i),
                    ports.port,
                    ports.dataPort,
                    List.of("control", "data", "gpu"),
                    controlAddresses,
                    storage,
                    aliases.toArray(String[]::new));
            write(dir, bundle, i == 0);
        }
        printNote("A browser may trust " + authority.writeForBrowsers(dir) + ", which vouches only for these nodes.");
        return 0;
    }

    @Command(
            name = "node",
            description = "Create the join file that adds one machine, such as a GPU machine, to the cluster.",
            mixinStandardHelpOptions = true)
    int node(
            @Parameters(
                            paramLabel = "NAME",
                            description = "Name of the machine: lowercase letters, digits and hyphens.")
                    String name,
            @Option(
                            names = "--host",
                            required = true,
                            paramLabel = "ADDRESS",
                            description = "Address or host name at which other machines reach this machine.")
                    String host,
            @Mixin PortOptions ports,
            @Option(
                            names = "--roles",
                            paramLabel = "R",
                            split = ",",
                            defaultValue = "gpu",
                            description =
                                    "gpu: runs CPU or GPU workers. data: preprocesses data, which needs the same paths as the"
                                            + " other nodes, and streams its shards to runs (default: ${DEFAULT-VALUE}).")
                    List<String> roles,
            @Mixin CaFolderOption folder)
            throws IOException {
        Path dir = folder.dir;
        requireName(name);
        requireHost(host);
        requireWorkerRoles(roles);
        if (Files.exists(dir.resolve(name + JoinBundle.EXTENSION))) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    dir.resolve(name + JoinBundle.EXTENSION)
                            + " already exists: delete it to create a new one for the same machine, or choose another name");
        }
        CertificateAuthority authority = CertificateAuthority.open(dir);
        List<String> controlAddresses = Files.readAllLines(dir.resolve(CONTROL_FILE));
        write(
                dir,
                JoinBundle.issue(authority, name, host, ports.port, ports.dataPort, roles, controlAddresses, null),
                controlAddresses.get(0).startsWith(host + ":"));
        return 0;
    }

    @Command(
            name = "renew",
            description = "Renew the certificates of the CA and of every join file in its folder. Old and new files"
                    + " work together.",
            mixinStandardHelpOptions = true)
    int renew(@Mixin CaFolderOption folder) throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Renewal.renew(folder.dir).forEach(out::println);
        out.flush();
        printNote("Copy each file to its machine and restart the node there, in any order.");
        return 0;
    }

    @Command(
            name = "invite",
            description = "Create an invitation: one file with which several worker machines enrol. Each gets its own"
                    + " certificate.",
            mixinStandardHelpOptions = true)
    int invite(
            @Mixin InvitationLimits limits,
            @Option(
                            names = "--roles",
                            paramLabel = "R",
                            split = ",",
                            defaultValue = "gpu",
                            description = "gpu, data, or both, as for steel cert node (default: ${DEFAULT-VALUE}).")
                    List<String> roles,
            @Option(
                            names = "--out",
                            paramLabel = "F",
                            description = "File to write (default: ID.invite in the CA's folder).")
                    Path out,
            @Mixin CaFolderOption folder)
            throws IOException {
        limits.validate();
        requireWorkerRoles(roles);
        if (out != null && Files.exists(out) && Invitation.read(out).isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--out " + out + " exists and is not an invitation: name another file");
        }
        Invitation invitation =
                Invitation.issue(folder.dir, limits.uses(), limits.lifetime(), roles, limits.dismissAfter());
        Invitation.Terms terms = invitation.terms();
        Path file = out == null ? folder.dir.resolve(terms.id() + Invitation.EXTENSION) : out;
        invitation.write(file);
        spec.commandLine().getOut().println(file);
        spec.commandLine().getOut().flush();
        printNote("Invitation " + terms.id() + " admits " + terms.uses()
                + (terms.uses() == 1 ? " machine" : " machines") + (terms.ephemeral() ? " at a time" : "") + " until "
                + terms.expires() + ". Keep the file secret.");
        if (terms.ephemeral()) {
            printNote("A machine that stays away for " + terms.dismissAfterSeconds()
                    + " s is dismissed, and returns its use.");
        }
        printNote("On each machine: steel node --join " + file.getFileName());
        return 0;
    }

    @Command(
            name = "revoke",
            description =
                    "Remove a machine from the running cluster and refuse its certificate, or revoke an invitation.",
            mixinStandardHelpOptions = true)
    int revoke(
            @Parameters(paramLabel = "NAME", arity = "0..1", description = "Name of the machine.") String name,
            @Option(
                            names = "--invitation",
                            paramLabel = "ID|FILE",
                            description = "Revoke this invitation. Machines that have enrolled with it stay.")
                    String invitation,
            @Option(names = "--force", description = "Revoke NAME even if the cluster has never seen it.")
                    boolean force,
            @Mixin CaFolderOption folder)
            throws IOException, InterruptedException {
        if ((name == null) == (invitation == null)) {
            throw new CommandFailure(CommandFailure.USAGE, "give either the NAME of a machine or --invitation");
        }
        if (invitation != null) {
            String id = invitationId(invitation);
            new RegistryAdministration(folder.dir).revokeInvitation(id);
            printNote("Invitation " + id + " is revoked. Machines that have enrolled with it stay.");
            return 0;
        }
        requireName(name);
        RegistryAdministration.Revoked revoked = new RegistryAdministration(folder.dir).revoke(name, force);
        printNote(name + " is revoked. It still knows the data key: run steel cert rotate.");
        if (!revoked.invitation().isEmpty()) {
            printNote("It may still have its invitation: run steel cert revoke --invitation " + revoked.invitation()
                    + ".");
        }
        if (!revoked.unconfirmed().isEmpty()) {
            throw new CommandFailure(
                    CommandFailure.FAILED,
                    name + " is revoked, but " + String.join(", ", revoked.unconfirmed()) + " did not fetch the"
                            + " revocation and may still accept it: open the control nodes' registry port to these nodes");
        }
        return 0;
    }

    private static String invitationId(String argument) throws IOException {
        Optional<Invitation> file = Invitation.read(Path.of(argument));
        if (file.isEmpty() && !argument.matches(Invitation.ID_PATTERN)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--invitation " + argument + " is neither an invitation's file nor its id");
        }
        return file.isPresent() ? file.get().terms().id() : argument;
    }

    @Command(
            name = "rotate",
            description =
                    "Replace the key that encrypts data between the machines of the running cluster. Jobs keep running.",
            mixinStandardHelpOptions = true)
    int rotate(@Mixin CaFolderOption folder) throws IOException, InterruptedException {
        new RegistryAdministration(folder.dir).rotate(this::printNote);
        printNote("No member accepts the old data key. Nodes that are stopped fetch the new one when they start.");
        return 0;
    }

    private void printNote(String text) {
        Invocation.of(spec).note(text);
    }

    private static void requireWorkerRoles(List<String> roles) {
        if (!CertificateRule.WORKER_ROLES.containsAll(roles)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "--roles is " + String.join(",", roles) + ": give gpu, data, or both");
        }
    }

    /**
     * Writes a join file, and prints how to use it.
     *
     * @param isLocal whether the file appears to be for the machine that holds the CA
     */
    private void write(Path dir, JoinBundle bundle, boolean isLocal) throws IOException {
        Path file = dir.resolve(bundle.node() + JoinBundle.EXTENSION);
        bundle.write(file);
        PrintWriter out = spec.commandLine().getOut();
        out.println(file);
        out.flush();
        printNote("On " + bundle.host() + ": steel node --join " + (isLocal ? file : file.getFileName())
                + "   (keep the file secret: anyone who has it can join as this machine)");
    }

    static void requireName(String name) {
        if (!name.matches(NAME_PATTERN)) {
            throw new CommandFailure(
                    CommandFailure.USAGE, "'" + name + "' is not a valid machine name: it must match " + NAME_PATTERN);
        }
    }

    static void requireHost(String host) {
        String refusal = HostRule.validationError(host);
        if (!refusal.isEmpty()) {
            throw new CommandFailure(CommandFailure.USAGE, "--host " + refusal);
        }
    }

    private static void requireAlias(String alias) {
        if (!alias.matches("[A-Za-z0-9._-]{1,253}")
                || !HostRule.validationError(alias).isEmpty()
                || (alias.matches("[0-9.]+") && !IPAddress.isValidIPv4(alias))) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--alias is " + alias + ": give a host name or an IPv4 address, without a port");
        }
    }
}

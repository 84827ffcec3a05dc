package org.steelworks.ops.cli.cluster;

import java.nio.file.Path;
import org.steelworks.ops.admin.join.EnrolmentOptions;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Option;

/** The options that set a machine's name, address and ports when it joins with an invitation. */
final class InvitationOptions {
    private static final int MAX_PORT = 65_535;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "With an invitation: name of the machine (default: its host name).")
    private String name;

    @Option(
            names = "--host",
            paramLabel = "ADDRESS",
            description = "With an invitation: address or name at which other machines reach it (default: its address"
                    + " on the route to the control node).")
    private String host;

    @Option(
            names = "--port",
            paramLabel = "P",
            description =
                    "With an invitation: TCP port of the control connection, 0 for any free port (default: 7701).")
    private Integer port;

    @Option(
            names = "--data-port",
            paramLabel = "P",
            description =
                    "With an invitation: first port for data (UDP and TCP), 0 for any free ports (default: 7710).")
    private Integer dataPort;

    /** @param dir the node's folder, or null */
    EnrolmentOptions applicant(Path dir, String bind) {
        if (name != null) {
            CertCommand.requireName(name);
        }
        if (host != null) {
            CertCommand.requireHost(host);
        }
        if (port != null) {
            CommandFailure.checkRange("--port", port, 0, MAX_PORT);
        }
        if (dataPort != null) {
            CommandFailure.checkRange("--data-port", dataPort, 0, MAX_PORT);
        }
        return new EnrolmentOptions(name, host, port, dataPort, dir, bind);
    }

    /** Fails if any of these options was given. Called when the command has no invitation. */
    void requireNone() {
        if (name != null || host != null || port != null || dataPort != null) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--name, --host, --port and --data-port require --join with an invitation; a join file or a"
                            + " settings file already sets them");
        }
    }
}

package org.steelworks.ops.cli.cluster;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.FailureMessage;
import org.steelworks.ops.node.http.ProvidedToken;
import org.steelworks.ops.node.http.Role;
import picocli.CommandLine.Option;

/** The options that give a control node its tokens from files. */
final class TokenFileOptions {
    @Option(
            names = "--admin-token-file",
            paramLabel = "F",
            description = "On a control node: file with the administrator's token, such as a mounted secret (default:"
                    + " the node makes one). It replaces the token that this option gave before.")
    private Path admin;

    @Option(
            names = "--viewer-token-file",
            paramLabel = "F",
            description = "On a control node: likewise for a token with the role viewer, as Prometheus needs.")
    private Path viewer;

    List<ProvidedToken> read() {
        List<ProvidedToken> tokens = new ArrayList<>();
        if (admin != null) {
            tokens.add(read(Role.ADMIN, admin));
        }
        if (viewer != null) {
            tokens.add(read(Role.VIEWER, viewer));
        }
        if (tokens.size() == 2 && tokens.get(0).hasSameSecretAs(tokens.get(1))) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--admin-token-file and --viewer-token-file have the same token: give each role its own");
        }
        return tokens;
    }

    private static ProvidedToken read(Role role, Path file) {
        String option = ProvidedToken.option(role);
        try {
            return ProvidedToken.read(role, file);
        } catch (IllegalArgumentException e) {
            throw new CommandFailure(CommandFailure.USAGE, option + " " + file + ": " + e.getMessage(), e);
        } catch (IOException e) {
            FailureMessage failure = FailureMessage.of(e);
            throw new CommandFailure(failure.exitCode(), option + ": " + failure.text(), e);
        }
    }
}

package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.BiFunction;
import org.apache.sshd.server.SshServer;
import org.apache.sshd.server.config.keys.AuthorizedKeysAuthenticator;
import org.apache.sshd.server.keyprovider.SimpleGeneratorHostKeyProvider;
import org.apache.sshd.server.shell.InvertedShellWrapper;
import org.apache.sshd.server.shell.ProcessShell;

/** An SSH server on loopback that accepts one key and runs commands as the current user. */
public final class SshMachine implements AutoCloseable {
    private final SshServer server;
    private final Path key;

    /** @param commandWrapper maps the login name and the shell command to the process to start */
    public SshMachine(Path folder, BiFunction<String, ProcessBuilder, ProcessBuilder> commandWrapper)
            throws IOException, InterruptedException {
        key = folder.resolve("key");
        Process keygen = new ProcessBuilder("ssh-keygen", "-q", "-t", "ecdsa", "-N", "", "-f", key.toString()).start();
        assertThat(keygen.waitFor()).isZero();
        server = SshServer.setUpDefaultServer();
        server.setHost("127.0.0.1");
        server.setPort(0);
        server.setKeyPairProvider(new SimpleGeneratorHostKeyProvider(folder.resolve("host-key")));
        server.setPublickeyAuthenticator(new AuthorizedKeysAuthenticator(folder.resolve("key.pub")));
        // run the command through a shell, as sshd does
        server.setCommandFactory((channel, command) -> {
            ProcessBuilder shell =
                    commandWrapper.apply(channel.getSession().getUsername(), new ProcessBuilder("sh", "-c", command));
            return new InvertedShellWrapper(new ProcessShell(shell.command()));
        });
        server.start();
    }

    /** Returns the ssh client options as a YAML list. */
    public String options() {
        return "[-F, /dev/null, -p, %d, -i, %s, -o, StrictHostKeyChecking=no, -o, UserKnownHostsFile=/dev/null, -q]"
                .formatted(server.getPort(), key);
    }

    @Override
    public void close() throws IOException {
        server.stop(true);
    }
}

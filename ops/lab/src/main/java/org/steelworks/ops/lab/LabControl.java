package org.steelworks.ops.lab;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.steelworks.core.io.Daemons;
import org.steelworks.ops.platform.machine.LinkRate;

/**
 * Lets other processes control a lab through a Unix socket in its folder. A request is one line with an action, a
 * machine number and an optional rate. Requests are served sequentially.
 */
public final class LabControl implements AutoCloseable {
    /** The default lab folder. */
    public static final String FOLDER = "steel-lab";

    private static final String SOCKET = "lab.sock";
    private static final String OK_PREFIX = "ok ";

    private final LabCluster cluster;
    private final ServerSocketChannel server;

    private LabControl(LabCluster cluster, ServerSocketChannel server) {
        this.cluster = cluster;
        this.server = server;
    }

    /** Takes requests for the lab in {@code dir} until it is closed. */
    public static LabControl serve(Path dir, LabCluster cluster) throws IOException {
        LabControl control = new LabControl(
                cluster, ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address(dir)));
        Daemons.start("steel-lab", control::answer);
        return control;
    }

    /**
     * Sends a request to the lab in {@code dir}.
     *
     * @return the reply text, often empty
     * @throws IOException if the lab rejects the request or is not running
     */
    public static String send(Path dir, String request) throws IOException {
        String answer;
        try (SocketChannel lab = SocketChannel.open(address(dir))) {
            writeLine(lab, request);
            answer = readLine(lab);
        } catch (IOException e) {
            throw new IOException(
                    "no lab runs in " + dir + ": start one with steel lab up, or name its folder with --dir", e);
        }
        if (answer == null || !answer.startsWith(OK_PREFIX)) {
            throw new IOException(answer == null ? "the lab has ended" : answer);
        }
        return answer.substring(OK_PREFIX.length());
    }

    private static UnixDomainSocketAddress address(Path dir) {
        return UnixDomainSocketAddress.of(dir.resolve(SOCKET));
    }

    private static void writeLine(SocketChannel to, String line) {
        new PrintWriter(Channels.newOutputStream(to), true, StandardCharsets.UTF_8).println(line);
    }

    private static String readLine(SocketChannel from) throws IOException {
        return new BufferedReader(new InputStreamReader(Channels.newInputStream(from), StandardCharsets.UTF_8))
                .readLine();
    }

    private void answer() {
        while (server.isOpen()) {
            try (SocketChannel client = server.accept()) {
                writeLine(client, answer(String.valueOf(readLine(client)).split(" ")));
            } catch (IOException e) {
                // The client disconnected, or the lab is shutting down.
            }
        }
    }

    private String answer(String[] words) {
        if (words.length < 2 || words.length > 3 || !words[1].matches("\\d{1,9}")) {
            return "an action and a machine number are expected";
        }
        try {
            return OK_PREFIX + execute(words[0], Integer.parseInt(words[1]), words.length == 3 ? words[2] : "");
        } catch (IOException | IllegalArgumentException e) {
            return e.getMessage();
        }
    }

    private String execute(String action, int machine, String rate) throws IOException {
        switch (action) {
            case "kill" -> cluster.kill(machine);
            case "start" -> cluster.start(machine);
            case "wipe" -> cluster.wipe(machine);
            case "cut" -> cluster.disconnect(machine);
            case "cut-data" -> cluster.blockDataPorts(machine);
            case "slow" -> cluster.throttle(machine, LinkRate.of(rate));
            case "heal" -> cluster.heal(machine);
            case "add" -> {
                return "machine " + cluster.add() + " starts";
            }
            default -> throw new IOException("'" + action + "' is not a lab action");
        }
        return "";
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
